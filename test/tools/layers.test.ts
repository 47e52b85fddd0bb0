import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

const tool = new URL('../../../tools/layers.mjs', import.meta.url);
const { checkLayers } = (await import(tool.href)) as { checkLayers(root: string): string[] };

/** Each row: one file, the file that it imports a type from, and the expected problem. */
for (const [file, target, problem] of [
  ['workloads/a.ts', '../apiserver/client/record.ts', /^$/],
  ['workloads/a.ts', '../apiserver/registry/catalog.ts', /through apiserver\/client$/],
  ['workloads/a.ts', '../apiserver/cache/types.ts', /through apiserver\/client$/],
  ['workloads/a.ts', '../io/node/clock.ts', /interfaces that the caller provides$/],
  ['apiserver/server.ts', '../workloads/names.ts', /apiserver may not import workloads$/],
  ['member/a.ts', './b.ts', /^cycle of types: member\/a.ts, member\/b.ts$/],
] as const) {
  test(`${file} imports ${target}`, (t) => {
    const root = mkdtempSync(join(tmpdir(), 'keelson-layers-'));
    t.after(() => rmSync(root, { recursive: true }));
    const write = (path: string, from: string | undefined): void => {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, from === undefined ? '' : `import type { T } from '${from}';`);
    };
    write(join(root, file), target);
    write(join(root, dirname(file), target), target === './b.ts' ? './a.ts' : undefined);
    assert.match(checkLayers(root).join('\n'), problem);
  });
}

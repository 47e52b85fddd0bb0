import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { berths } from './kind.ts';

const ROOT = join(
  import.meta.dirname.replace(/([\\/])dist([\\/]test[\\/])/, '$1').replace(/apiserver[\\/]examples$/, ''),
);

test('ARCHITECTURE.md shows the examples as they compile', () => {
  const page = readFileSync(join(ROOT, 'ARCHITECTURE.md'), 'utf8');
  for (const name of ['kind', 'subresource', 'controller', 'plugin']) {
    const source = readFileSync(join(ROOT, 'test', 'apiserver', 'examples', `${name}.ts`), 'utf8');
    const shown = source.replaceAll('../../../apiserver/', 'apiserver/');
    assert.ok(page.includes(`\`\`\`ts\n${shown}\`\`\``), `${name}.ts`);
  }
});

test('ARCHITECTURE.md names only files and folders that exist', () => {
  const prose = readFileSync(join(ROOT, 'ARCHITECTURE.md'), 'utf8').replace(/```.*?```/gs, '');
  const paths = [...prose.matchAll(/`([\w-]+\/[\w./-]*)`/g)].map(([, path = '']) => path);
  assert.ok(paths.length > 30);
  assert.deepEqual(
    paths.filter((path) => !existsSync(join(ROOT, path))),
    [],
  );
});

test('the kind of the example follows its rules', () => {
  const berth = { kind: 'Berth', metadata: { name: 'a' }, spec: { harbour: 'x' }, status: {} } as never;
  berths.strategy.defaults?.(berth);
  assert.deepEqual(berths.strategy.validate?.(berth), []);
  assert.equal(berths.strategy.validate?.({ ...(berth as object), spec: { depth: -1 } } as never).length, 1);
});

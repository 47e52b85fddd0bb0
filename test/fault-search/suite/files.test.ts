import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { UsageError } from '../../../config/usage-error.ts';
import { SUITE_KINDS } from '../../../fault-search/suite/fault.ts';
import type { Case } from '../../../fault-search/suite/finding.ts';
import { type Go, writeOverlay } from '../../../fault-search/suite/overlay.ts';
import { readReplay, replayText } from '../../../fault-search/suite/replay-file.ts';

const ENVTEST = 'import "sigs.k8s.io/controller-runtime/pkg/envtest"';

function folderWith(t: TestContext, files: Record<string, string>): string {
  const root = mkdtempSync(join(tmpdir(), 'keelson-overlay-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  return root;
}

async function overlayOf(
  t: TestContext,
  files: Record<string, string>,
  go: Partial<Go> = {},
): Promise<Map<string, string>> {
  const root = folderWith(t, { 'go.mod': 'module acme.test/m\n', ...files });
  const path = await writeOverlay(join(root, 'out'), root, { flags: '', canImport: async () => true, ...go });
  const overlay = JSON.parse(readFileSync(path, 'utf8'));
  const entries = Object.entries<string>(overlay.Replace);
  return new Map(entries.map(([from, to]) => [relative(root, from), readFileSync(to, 'utf8')]));
}

describe('the overlay', () => {
  it('hooks the test packages that reach envtest', async (t) => {
    const overlay = await overlayOf(t, {
      'kit/kit.go': `package kit\n${ENVTEST}\nimport . "github.com/onsi/ginkgo/v2"`,
      'indirect/a_test.go': 'package a\nimport (\n\tk "acme.test/m/kit"\n)',
      'nested/go.mod': 'module acme.test/nested',
      'nested/a_test.go': 'package a\nimport "github.com/fluxcd/pkg/runtime/testenv"',
      'unit/a_test.go': `package a\n// ${ENVTEST}\nvar path = "acme.test/m/kit"`,
      'vendor/x/a_test.go': `package a\n${ENVTEST}`,
    });
    assert.deepEqual([...overlay.keys()], ['indirect/a_test.go', 'nested/a_test.go']);
    assert.match(overlay.get('indirect/a_test.go') ?? '', /keelson_ginkgo\.ReportAfterEach/);
    assert.doesNotMatch(overlay.get('nested/a_test.go') ?? '', /keelson_ginkgo/);
  });

  it('keeps line numbers, and wraps calls only in files that are compiled with the hook', async (t) => {
    const calls =
      'import (\n"sigs.k8s.io/controller-runtime/pkg/manager"\n)\nc, err := s.env.Start()\nm, err := manager.New(c, o)';
    const overlay = await overlayOf(t, {
      'a_test.go': `//go:build slow\n/*\npackage b\n*/\npackage a // a\n${ENVTEST}\n`,
      'b_test.go': `//go:build slow\npackage a\n${calls}`,
      'c_test.go': `//go:build slow\npackage a_test\n${calls}`,
      'd_test.go': `package a\n${calls}`,
    });
    assert.deepEqual([...overlay.keys()], ['a_test.go', 'b_test.go']);
    assert.match(
      overlay.get('a_test.go')?.split('\n')[4] ?? '',
      /^package a; import keelson_context "context";.* \/\/ a$/,
    );
    assert.deepEqual(overlay.get('b_test.go')?.split('\n').slice(5), [
      'c, err := keelsonStarted(s.env.Start())',
      'm, err := keelsonManagers(manager.New)(c, o)',
    ]);
  });

  it('imports only what the module can build', async (t) => {
    const runtime = 'sigs.k8s.io/controller-runtime';
    const all = [runtime, `${runtime}/pkg/controller`, `${runtime}/pkg/manager`];
    const importsOf = async (source: string, possible: readonly string[]): Promise<string[]> => {
      const files = { 'a_test.go': `package a\n${ENVTEST}`, 'a.go': source };
      const overlay = await overlayOf(t, files, {
        canImport: async (_, paths) => paths.every((one) => possible.includes(one)),
      });
      return all.filter((path) => overlay.get('a_test.go')?.includes(`"${path}"`));
    };
    for (const start of [0, 1, 2, 3])
      assert.deepEqual(await importsOf('package a', all.slice(start)), all.slice(start));
    assert.deepEqual(await importsOf(`package a\nimport "${runtime}"`, []), all);
    assert.deepEqual(await importsOf(`//go:build ignore\npackage a\nimport "${runtime}"`, []), []);
  });

  it("extends the user's", async (t) => {
    const files = { 'own.json': '{"Replace": {"a.go": "b.txt"}}', 'b.txt': 'b' };
    assert.deepEqual([...(await overlayOf(t, files, { flags: '-race -overlay=own.json' }))], [['a.go', 'b']]);
    await assert.rejects(overlayOf(t, files, { flags: '-overlay=b.txt' }), UsageError);
  });
});

describe("a test's replay file", () => {
  const test = { name: 'a', goTest: 'T', group: 'a', spec: 'a' };
  const write = { test: 'a', sender: 'controller', verb: 'update', resource: 'pods', nth: 1, site: '' } as const;
  const given: Case = { suite: '.', test, scope: [test], faults: [{ ...write, kind: 'conflict' }] };

  it('is read as it was written, or rejected', (t) => {
    const read = (text: string): Case => readReplay(join(folderWith(t, { file: text }), 'file'));
    const text = replayText(given);
    assert.deepEqual(read(text), given);
    const former = ['failed-write', 'lost-response', 'conflict', 'late-watch', 'broken-watch'];
    assert.deepEqual(
      former.map((name) => read(text.replace('conflict', name)).faults[0]?.kind),
      SUITE_KINDS,
    );
    assert.throws(() => read('{"format": "keelson-chaos-replay/1"}'), /use keelson chaos replay FILE/);
    const renamed = ['format', 'suite', 'goTest', 'scope', 'nth', 'conflict'].map((word) => text.replace(word, 'x'));
    for (const bad of ['', 'null', text.replace('controller', 'test'), ...renamed])
      assert.throws(() => read(bad), UsageError);
  });
});

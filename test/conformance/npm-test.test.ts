import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';
import { output, readProc, run } from '../kit/process.ts';

/** Runs tools/test.mjs on a small project, whose tests fail in every way. It needs git, and root for control groups. */

const TESTS = {
  'good/imports': 'import "../../lib/a.ts"; test("passes", () => {});',
  'good/starts': 'test("passes", () => void join("dist", "lib", "main.js"));',
  'good/reads': 'test("passes", () => void join("README.md#Heading"));',
  'seeded/draws': 'import fc from "fast-check"; test("draws", (t) => t.diagnostic("drew " + fc.sample(fc.nat())));',
  'orphans/leaves': `test("leaves", (t) => {
    const { execSync } = process.getBuiltinModule("child_process");
    t.diagnostic("pid " + execSync("sleep 300 >/dev/null 2>&1 & echo $!"));
  });`,
  'bad/assertion': 'test("fails", () => { throw new Error("the cause"); });',
  'bad/subtest': 'test("outer", (t) => t.test("inner", () => { throw new Error("x"); }));',
  'bad/hook': 'after(() => { throw new Error("x"); }); test("passes", () => {});',
  'bad/import': 'throw new Error("x");',
  'bad/late': 'test("passes", () => void setTimeout(() => Promise.reject(new Error("x")), 50));',
  'bad/exit': 'test("exits", () => process.exit(0));',
  'bad/signal': 'test("dies", () => void process.kill(process.pid, "SIGKILL"));',
  'bad/unwritten': 'test.todo("later");',
  'bad/skip': 'test("is skipped", { skip: "no database" }, () => {});',
};
const FILES = {
  'package.json': '{"type": "module", "scripts": {"test": "node tools/test.mjs"}}',
  'package-lock.json': '{}',
  'tsconfig.json': '{"include": ["cli", "lib", "test"]}',
  '.gitignore': 'dist\nnode_modules\n.cache\n',
  'cli/main.ts': '',
  'lib/a.ts': 'import "./b.ts";',
  'lib/b.ts': '',
  'lib/main.ts': 'import "./b.ts";',
  'docs/README.md': '',
  'test/seeded/scripts/unnamed.txt': '',
  'test/conformance/clients.sh': 'echo A=b',
  'test/costs.tsv': 'process\tseconds\tCPU seconds\n',
};
const BAD = Object.keys(TESTS).filter((name) => name.startsWith('bad/'));

const folder = await temporaryFolder();
after(folder.remove);
const cwd = folder.path;
const runTests = (args: string, env = {}) =>
  run(process.execPath, ['tools/test.mjs', ...args.split(' ')], { cwd, env: { KEELSON_SEED: undefined, ...env } });
const git = (args: string) =>
  output(run('git', `-c user.name=test -c user.email=test@localhost ${args}`.split(' '), { cwd }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(cwd, path)), { recursive: true });
  writeFileSync(join(cwd, path), text);
}

before(async () => {
  for (const [path, text] of Object.entries(FILES)) write(path, text);
  for (const [name, code] of Object.entries(TESTS))
    for (const place of BAD.includes(name) ? ['test', 'test/conformance'] : ['test'])
      write(
        `${place}/${name}.test.ts`,
        `import { join } from "node:path"; import { after, test } from "node:test"; ${code}`,
      );
  cpSync('tools', join(cwd, 'tools'), { recursive: true });
  symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'));
  for (const args of ['init', 'add .', 'commit --message=first']) await git(args);
});

test('a run reports every kind of failure, and the printed command repeats it', async () => {
  const { code, stdout } = await runTests('--acceptance --isolate --no-skips bad conformance good');
  const commands = [...(stdout.match(/(?<=^ {4})npm .*/gm) ?? [])].sort();
  const expected = BAD.flatMap((name) => [
    `npm test -- --no-skips test/${name}.test.ts`,
    `npm run acceptance -- --no-skips test/conformance/${name}.test.ts`,
  ]);
  assert.deepEqual([code, commands], [1, expected.sort()], stdout);
  const again = await run('sh', ['-c', commands.find((line) => line.includes('test/bad/assertion')) ?? ''], { cwd });
  assert.match(again.stdout, /the cause\n.*\(test\/bad\/assertion\.test\.ts:1\).*\n0 passed, 1 failed, 0 skipped\n$/s);
  assert.equal(again.code, 1);
});

test('a selection without tests fails', async () => {
  for (const [args, expected] of [
    ['good goood', 2],
    ['conformance', 2],
    ['--since=nothing', 2],
    ['--short', 2],
    ['good --name=other', 1],
  ] as const)
    assert.equal((await runTests(args)).code, expected, args);
  assert.equal((await runTests('good', { KEELSON_SEED: 'abc' })).code, 2);
  assert.match((await run('npm', ['test', '--changed'], { cwd })).stderr, /put -- before it/);
});

test('generated tests draw the same values unless they get another seed', async () => {
  const draw = async (env = {}) => /drew .*/.exec(await output(runTests('seeded', env)))?.[0];
  const first = await draw();
  assert.equal(await draw(), first);
  assert.notEqual(await draw({ KEELSON_SEED: '2' }), first);
});

test('a change selects the tests that import, start or read the file', async () => {
  for (const [path, expected] of [
    ['lib/a.ts', ['good/imports']],
    ['lib/b.ts', ['good/imports', 'good/starts']],
    ['docs/README.md', ['good/reads']],
    ['test/seeded/scripts/unnamed.txt', ['seeded/draws']],
    ['test/good/new.test.ts', ['good/new']],
    ['cli/main.ts', []],
  ] as const) {
    appendFileSync(join(cwd, path), '\n');
    const listed = expected.map((name) => `test/${name}.test.ts\n`).join('');
    assert.equal(await output(runTests('--changed --list')), listed, path);
    for (const args of ['add .', 'commit --message=next']) await git(args);
    assert.equal(await output(runTests('--since=HEAD~1 --list')), listed, path);
  }
});

test("a file's cost is recorded, and its processes end with it", async () => {
  const pid = Number(/pid (\d+)/.exec(await output(runTests('--record orphans')))?.[1] ?? assert.fail('no pid'));
  assert.equal(readProc(pid, 'cmdline'), '');
  assert.match(readFileSync(join(cwd, 'test/costs.tsv'), 'utf8'), /^orphans\t\d+\t[1-9]\d*$/m);
});

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';
import { output, readProc, run } from '../kit/process.ts';
import { until } from '../kit/wait.ts';

/** `.ci/run` runs in a folder in which scripts stand in for the stages, and for each program that changes the machine. */

const REAL_PROGRAMS = 'awk bash chmod dirname mktemp nice rm sleep sort tee timeout';
const STAND_INS = {
  'bin/apt-get': 'exit 1',
  'bin/dpkg-query': 'echo installed',
  'bin/git': 'echo false',
  'bin/go': 'echo go version go1.21.0',
  'bin/id': 'echo 0',
  'bin/micromamba': '',
  'bin/node': 'echo x64',
  'bin/npm': `until [ -s download ]; do sleep 0.05; done
    [ "$1" != install ] || exit 0
    echo "$*" >> calls; echo '2 skipped for lack of recordings'; [ "$*" != "$FAILING" ]`,
  'test/conformance/clients.sh': 'sleep 100 & echo $! > download; wait',
  // Only the stage's output is a pipe. The run in the background has none.
  'tools/check-go-python.sh': '[ ! -p /dev/stdout ] || echo go-python >> calls',
};
const CALLS = [
  'run check',
  'test -- --no-skips --node-specific',
  'test -- --no-skips',
  'go-python',
  'run acceptance -- --no-skips',
];

async function runCi(t: TestContext, changes: Record<string, string | undefined>, failing = '') {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const at = (name: string): string => join(folder.path, name);
  for (const [name, text] of Object.entries({ ...STAND_INS, '.ci/run': readFileSync('.ci/run', 'utf8'), ...changes })) {
    mkdirSync(dirname(at(name)), { recursive: true });
    if (text !== undefined) writeFileSync(at(name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  for (const name of ['clients', 'builds']) mkdirSync(at(`.cache/${name}`), { recursive: true });
  for (const path of (await output(run('bash', ['-c', `type -P ${REAL_PROGRAMS}`]))).trim().split('\n'))
    symlinkSync(path, at(`bin/${path.split('/').at(-1)}`));
  const result = await run('bash', [at('.ci/run')], { env: { PATH: at('bin'), FAILING: failing } });
  const linesOf = (name: string) => (existsSync(at(name)) ? readFileSync(at(name), 'utf8').trim().split('\n') : []);
  return { ...result, calls: linesOf('calls'), download: linesOf('download').map(Number) };
}

describe('.ci/run', { skip: process.platform !== 'linux' && 'needs Linux' }, () => {
  it('runs the cheapest stages first, and adds up the tests that lack recordings', async (t) => {
    const { code, stdout, stderr, calls } = await runCi(t, {});
    assert.equal(code, 0, stderr);
    assert.deepEqual(calls, CALLS);
    assert.match(stdout, /^ci: tests skipped for lack of recordings: 8$/m);
  });

  it('ends after a failed stage, and stops its downloads', async (t) => {
    const { code, stdout, calls, download } = await runCi(t, {}, 'test -- --no-skips');
    assert.equal(code, 1);
    assert.deepEqual(calls, CALLS.slice(0, 3));
    assert.match(
      stdout,
      /have not run: go-python acceptance\nci: the stage test FAILED; to repeat it: .ci\/run test\n$/,
    );
    assert.equal(download.length, 1);
    await until(() => download.every((pid) => readProc(pid, 'cmdline') === ''));
  });

  it('names all that the machine lacks before it starts anything', async (t) => {
    const changes = { 'bin/id': 'echo 1000', 'bin/go': 'echo go version go1.19.8', 'bin/micromamba': undefined };
    const { code, stderr, calls, download } = await runCi(t, changes);
    assert.deepEqual([code, calls, download], [1, [], []]);
    assert.equal(
      stderr,
      ['root', 'Go 1.21 or newer', 'micromamba'].map((name) => `ci: this run needs ${name}\n`).join(''),
    );
  });
});

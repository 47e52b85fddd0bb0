import assert from 'node:assert/strict';
import { chmod, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';

/**
 * Runs the commands of docs/replacing/tls.md in order, from the first CA to an administrator's read through an API
 * server.
 */

const PAGE = join('docs', 'replacing', 'tls.md');

test('the commands of the page on TLS work when they are pasted', { timeout: 180_000 }, async () => {
  const folder = await temporaryFolder();
  try {
    const programs = join(folder.path, 'bin');
    await mkdir(programs);
    await writeFile(join(programs, 'keelson'), `#!/bin/sh\nexec '${process.execPath}' '${KEELSON}' "$@"\n`);
    await chmod(join(programs, 'keelson'), 0o755);
    await symlink(client('ETCDCTL'), join(programs, 'etcdctl'));
    await symlink(client('KUBECTL'), join(programs, 'kubectl'));
    const ports = await freePorts(3);
    const page = ['2379', '2380', '6443'].reduce(
      (text, port, i) => text.replaceAll(`:${port}`, `:${ports[i]}`).replaceAll(`port ${port}`, `port ${ports[i]}`),
      await readFile(PAGE, 'utf8'),
    );
    const blocks = [...page.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block = '']) => block);
    // A reader pauses after starting a server; the test waits until the member listens or the API server is ready.
    const waitFor = (port: number | undefined): string =>
      `for i in $(seq 300); do (exec 3<>/dev/tcp/127.0.0.1/${port}) 2>/dev/null && break; sleep 0.2; done; sleep 3\n`;
    const untilReady = `for i in $(seq 300); do curl -sf -o /dev/null --noproxy '*' --cacert api-ca.crt https://127.0.0.1:${ports[2]}/readyz && break; sleep 0.2; done\n`;
    const script = blocks.map((block) => {
      if (block.includes('keelson member')) return block + waitFor(ports[0]);
      return block.includes('keelson apiserver') ? block + untilReady : block;
    });
    const { stdout, stderr } = await run(
      'bash',
      ['-c', `trap 'kill $(jobs -p); wait' EXIT\n${script.join('\n')}\nkubectl get --raw /readyz`],
      { cwd: folder.path, env: { PATH: `${programs}:${process.env['PATH'] ?? ''}` }, timeoutMs: 150_000 },
    );
    const said = `${stdout}\n${stderr}`;
    assert.match(stdout, /^OK$/m, said);
    assert.match(stdout, /\{"health":"true","reason":""\}/, said);
    assert.match(stdout, /^kube-system +Active/m, said);
    assert.match(stdout, /^ok$/m, said);
    assert.equal(stdout.match(/^\S+\.crt notAfter=/gm)?.length, 7, said);
  } finally {
    await folder.remove();
  }
});

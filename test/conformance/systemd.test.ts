import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmod, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { start } from '../kit/process.ts';

const isThere = (program: string): boolean => spawnSync(program, ['--version']).status === 0;
const skip = isThere('systemd-notify') && isThere('python3') ? false : 'systemd-notify and python3 are needed';

for (const kind of ['in the file system', 'abstract']) {
  test(`systemd is notified when a member is ready, reloads and stops: a socket ${kind}`, {
    skip,
    timeout: 90_000,
  }, async () => {
    const folder = await temporaryFolder();
    const socket = kind === 'abstract' ? `@keelson-${process.pid}-notify` : join(folder.path, 'notify');
    const manager = start('python3', ['test/conformance/systemd/notify-socket.py', socket]);
    const etcd = join(folder.path, 'etcd');
    await chmod(KEELSON, 0o755);
    await symlink(KEELSON, etcd);
    const [port, peer] = await freePorts(2);
    try {
      await manager.waitFor(/listening/, 60_000);
      const member = start(etcd, [], {
        env: {
          NOTIFY_SOCKET: socket,
          ETCD_NAME: 'node',
          ETCD_DATA_DIR: join(folder.path, 'data'),
          ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${port}`,
          ETCD_ADVERTISE_CLIENT_URLS: `http://127.0.0.1:${port}`,
          ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}`,
        },
      });
      try {
        await manager.waitFor(/READY=1/, 60_000);
        assert.equal((await fetch(`http://127.0.0.1:${port}/health?serializable=true`)).status, 200);
        member.child.kill('SIGHUP');
        await manager.waitFor(/RELOADING=1[\s\S]*READY=1/, 60_000);
      } finally {
        assert.equal(await member.stop(), 0);
      }
      await manager.waitFor(/STOPPING=1/, 60_000);
      const [, ...messages] = manager.output().trim().split('\n');
      for (const line of messages) {
        const { pid, text } = JSON.parse(line) as { readonly pid: number; readonly text: string };
        assert.match(text, new RegExp(`(?:^|\n)MAINPID=${member.pid}(?:\n|$)`));
        // Root may send on behalf of another process, which NotifyAccess=main accepts.
        if (process.getuid?.() === 0 && !text.includes('STOPPING')) assert.equal(pid, member.pid);
      }
    } finally {
      await manager.stop();
      await folder.remove();
    }
  });
}

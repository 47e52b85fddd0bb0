import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cp, mkdir, rm } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { lockDirectory } from '../../io/node/lock.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output, run, start } from '../kit/process.ts';

const FREE = ['--listen-client-urls=http://127.0.0.1:0', '--listen-peer-urls=http://127.0.0.1:0'];
const MEMBER = ['member', ...FREE, '--initial-advertise-peer-urls=http://127.0.0.1:1'];
const API_SERVER = ['apiserver', '--etcd-servers=http://127.0.0.1:1', '--bind-address=127.0.0.1', '--secure-port=0'];
const BALANCE = ['balance', '--servers=https://127.0.0.1:1', '--listen=127.0.0.1:0'];
/** An address that is only ever bound, and that no machine has. */
const LATE_ADDRESS = '192.0.2.77';
const LATE_FILE = '/proc/not-mounted-yet/file';

test('only a mistake ends a server with a code that its unit does not retry', async (t) => {
  const folder = await temporaryFolder();
  const other = createServer();
  t.after(() => other.close());
  t.after(() => folder.remove());
  const { port } = await once(other.listen(0, '127.0.0.1'), 'listening').then(() => other.address() as AddressInfo);
  const at = (name: string): string => join(folder.path, name);
  const keelson = (args: readonly string[], env = {}) =>
    run(process.execPath, [KEELSON, ...args], { cwd: folder.path, env: { NOTIFY_SOCKET: '', ...env } });

  const master = await Machine.onLoopback(at('master'));
  t.after(() => master.server?.stop('SIGKILL'));
  await master.start(['server', '--init']);
  await master.server?.stop();
  const usedMember = [...MEMBER, `--data-dir=${at('member')}`, `--wal-dir=${at('wal')}`];
  const member = start(process.execPath, [KEELSON, ...usedMember]);
  await member.waitFor(/ready to serve client requests/, WAIT.timeoutMs).finally(() => member.stop());
  await rm(at('wal'), { recursive: true });
  await mkdir(at('wal'));
  for (const name of ['locked', 'unmounted']) await cp(master.dataDir, at(name), { recursive: true });
  await rm(at('unmounted/store'), { recursive: true });
  const lock = await lockDirectory(at('locked'));
  t.after(() => lock.release());

  const usedMaster = (...flags: readonly string[]): readonly string[] => [
    'server',
    `--data-dir=${master.dataDir}`,
    ...flags,
  ];
  const newMaster = ['server', '--init', `--data-dir=${at('new')}`];
  const newMember = [...MEMBER, `--data-dir=${at('new')}`];
  /** The command, its message, and the exit codes when a person starts it and when systemd does. */
  const rows: readonly (readonly [readonly string[], RegExp, number, number])[] = [
    [usedMaster(`--advertise-address=${LATE_ADDRESS}`), /not an address of this machine/, 1, 1],
    [usedMaster(`--secure-port=${port}`), /is in use/, 1, 1],
    [usedMaster(`--token-auth-file=${LATE_FILE}`), /cannot read/, 1, 1],
    [usedMaster(`--log-outputs=${LATE_FILE}`), /cannot write/, 1, 1],
    [usedMaster(`--config-file=${LATE_FILE}`), /cannot read/, 1, 1],
    [usedMaster(`--data-dir=${at('locked')}`), /uses this directory/, 1, 1],
    [usedMaster(`--data-dir=${at('unmounted')}`), /is missing/, 1, 1],
    [usedMaster('--name=another'), /belongs to the master/, 2, 2],
    [usedMaster('--secure-prot=1'), /unknown option/, 2, 2],
    [[...newMaster, `--advertise-address=${LATE_ADDRESS}`], /not an address of this machine/, 2, 1],
    [[...newMaster, `--data-dir=${LATE_FILE}`], /as a directory/, 2, 1],
    [usedMember, /has no log/, 1, 1],
    [[...usedMember, `--listen-client-urls=http://${LATE_ADDRESS}:0`], /not an address of this machine/, 1, 1],
    [[...usedMember, '--election-timeout=100'], /should be at least/, 2, 2],
    [[...newMember, `--listen-client-urls=http://127.0.0.1:${port}`], /is in use/, 2, 1],
    [[...API_SERVER, `--secure-port=${port}`], /is in use/, 2, 1],
    [[...API_SERVER, `--client-ca-file=${LATE_FILE}`], /cannot read/, 2, 1],
    [[...API_SERVER, '--service-cluster-ip-range=none'], /invalid value/, 2, 2],
    [[...BALANCE, `--listen=${LATE_ADDRESS}:0`], /not an address of this machine/, 2, 1],
    [[...BALANCE, `--kubeconfig=${LATE_FILE}`], /not-mounted-yet/, 2, 1],
    [[...BALANCE, '--listen=7443'], /invalid value/, 2, 2],
  ];
  for (const [args, message, ...codes] of rows)
    await t.test(`${args[0]} ${args.at(-1)}`, async () => {
      const byPerson = await keelson(args);
      assert.match(byPerson.stderr, message);
      assert.deepEqual([byPerson.code, (await keelson(args, { NOTIFY_SOCKET: at('notify') })).code], codes);
    });
});

test('a call to a file system that never returns does not block the exit', async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  // Opening a FIFO blocks like a call below a hung mount.
  await output(run('mkfifo', [join(folder.path, 'hung')]));
  const args = [...MEMBER, `--data-dir=${join(folder.path, 'member')}`];
  const block = `data:text/javascript,import { open } from 'node:fs'; open('${folder.path}/hung', () => {});`;
  const member = start(process.execPath, ['--import', block, KEELSON, ...args]);
  t.after(() => member.stop('SIGKILL'));
  await member.waitFor(/ready to serve client requests/, WAIT.timeoutMs);
  await member.stop('SIGTERM', WAIT.timeoutMs);
  assert.match(member.errors(), /"msg":"stopped"[\s\S]*does not return; killing this process/);
});

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { copyFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { newestFiles } from '../../backup/files.ts';
import { archiveKey } from '../../backup/format/keys.ts';
import { stateAt } from '../../backup/read/restore.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { archiveOn, keysOf } from '../backup/kit.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { eventually, type Running, type RunResult } from '../kit/process.ts';
import { createNetwork, type Host } from './hosts.ts';

const WAIT = { timeoutMs: 120_000, everyMs: 300 };

async function output(running: Promise<RunResult>): Promise<string> {
  const { code, stdout, stderr } = await running;
  assert.equal(code, 0, stderr);
  return stdout;
}

test('a destroyed control plane returns on a blank machine with its CA and tokens, and another joins', async (t) => {
  const folder = await temporaryFolder();
  const network = await createNetwork(2);
  t.after(async () => {
    await network.close();
    await folder.remove();
  });
  const [old, blank] = network.hosts as readonly [Host, Host];
  const at = (name: string): string => join(folder.path, name);
  const secret = randomBytes(32);
  await writeFile(at('key'), secret.toString('base64'));
  const archive = archiveOn(new FileStore(at('archive')), [archiveKey(secret)]);
  const backup = [`--backup-url=file://${at('archive')}`, `--backup-key-file=${at('key')}`];
  const startMaster = async (host: Host, dir: string, args: readonly string[]): Promise<Running> => {
    const master = host.start(process.execPath, [KEELSON, 'server', ...args, `--data-dir=${at(dir)}`, ...backup]);
    await master.waitFor(/is ready/, WAIT.timeoutMs);
    return master;
  };
  const kubectl = ({ address }: Host, args: string): Promise<string> => {
    const flags = [
      `--kubeconfig=${at('kubeconfig')}`,
      `--cache-dir=${at('cache')}`,
      `--server=https://${address}:6443`,
    ];
    return output(network.outside.run(client('KUBECTL'), [...flags, ...args.split(' ')]));
  };

  const first = await startMaster(old, 'first', ['--init']);
  await copyFile(at('first/kubeconfig'), at('kubeconfig'));
  await kubectl(old, 'create serviceaccount robot');
  const token = (await kubectl(old, 'create token robot')).trim();
  const uid = await kubectl(old, 'create configmap precious -o jsonpath={.metadata.uid}');
  const isArchived = async (): Promise<true | undefined> => {
    const [timeline] = await archive.timelines();
    const hasCa = timeline !== undefined && (await newestFiles(archive, timeline)).has('master/ca.key');
    return (hasCa && keysOf((await stateAt(archive, { type: 'latest' })).machine).includes(uid)) || undefined;
  };
  await eventually('the upload', isArchived, WAIT);
  await first.stop('SIGKILL');
  await rm(at('first'), { recursive: true });

  const restore = [KEELSON, 'backup', 'restore', '--latest', `--data-dir=${at('restored')}`, ...backup];
  assert.match(await output(blank.run(process.execPath, restore)), /keelson server --init --data-dir \S+restored /);
  assert.equal((await stat(at('restored/pki/ca.key'))).mode & 0o777, 0o600);
  const restored = await startMaster(blank, 'restored', ['--init']);
  await startMaster(old, 'joined', /keelson server (--join .*)/.exec(restored.output())?.[1]?.split(' ') ?? []);
  for (const host of [blank, old])
    assert.equal(await kubectl(host, 'get configmap precious -o jsonpath={.metadata.uid}'), uid);
  const asRobot = ['--kubeconfig=/dev/null', `--certificate-authority=${at('joined/pki/ca.crt')}`, `--token=${token}`];
  const whoami = [...asRobot, `--cache-dir=${at('cache')}`, `--server=https://${old.address}:6443`, 'auth', 'whoami'];
  assert.match(await output(network.outside.run(client('KUBECTL'), whoami)), /system:serviceaccount:default:robot/);
  await eventually('a second timeline', async () => (await archive.timelines())[1], WAIT);
});

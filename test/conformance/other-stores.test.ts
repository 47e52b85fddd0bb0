import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { stateAt } from '../../backup/read/restore.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { archiveOn, keysOf } from '../backup/kit.ts';
import { client, KEELSON, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { type Store, startKeelson, startRealEtcd } from '../kit/etcd.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { contentOf } from '../kit/writers.ts';

const WAIT = { timeoutMs: 120_000, everyMs: 300 };

test('Pods on a second Keelson and Events on etcd: workloads run, and status and backup cover them', async (t) => {
  const folder = await temporaryFolder();
  const running: (Store | Running)[] = [];
  t.after(async () => {
    for (const each of running.reverse()) await each.stop();
    await folder.remove();
  });
  const at = (name: string): string => join(folder.path, name);
  const urlOf = async (starting: Promise<Store>): Promise<string> => {
    const store = await starting;
    running.push(store);
    return String(store.clientUrls);
  };
  const main = await urlOf(
    startKeelson(at('main'), 1, [`--backup-url=file://${at('main-archive')}`, '--backup-encryption=false']),
  );
  const pods = await urlOf(
    startKeelson(at('pods'), 1, [`--backup-url=file://${at('pods-archive')}`, '--backup-encryption=false']),
  );
  const events = await urlOf(startRealEtcd(at('events')));
  const [port] = await freePorts(1);
  const server = start(process.execPath, [
    ...[KEELSON, 'apiserver', `--etcd-servers=${main}`, `--etcd-servers-overrides=/pods#${pods},/events#${events}`],
    ...[`--cert-dir=${at('pki')}`, '--bind-address=127.0.0.1', `--secure-port=${port}`],
    ...['--controllers=*,workloads', '--simulated-nodes=1'],
  ]);
  running.push(server);
  await server.waitFor(/wrote a kubeconfig/, WAIT.timeoutMs);
  const kubectl = new Kubectl(client('KUBECTL'), at('pki/admin.kubeconfig'), at('cache'));
  const patiently = (what: string, holds: () => Promise<boolean>): Promise<true> =>
    eventually(what, holds, { ...WAIT, about: server.errors });
  const countIn = async (url: string, plural: string): Promise<number> =>
    (await contentOf(url, `/registry/${plural}/shop/`)).size;

  await patiently('readiness', async () => (await kubectl.ok(['get', '--raw=/readyz'])) === 'ok');
  await kubectl.ok(['create', 'namespace', 'shop']);
  await kubectl.ok(['-n', 'shop', 'create', 'deployment', 'web', '--image=web', '--replicas=2']);
  const ready = ['-n', 'shop', 'get', 'deployment', 'web', '-o', 'jsonpath={.status.readyReplicas}'];
  await patiently('two ready Pods', async () => (await kubectl.ok(ready)) === '2');
  await patiently('Events in etcd', async () => (await countIn(events, 'events')) > 0);
  assert.deepEqual(
    [await countIn(pods, 'pods'), await countIn(main, 'pods'), await countIn(main, 'events')],
    [2, 0, 0],
  );

  const covered = /Backup: archived.*Store for pods: 1 of 1.*Backup: archived.*Store for events: 1 of 1.*Backup: NONE/s;
  const status = () => run(process.execPath, [KEELSON, 'status', `--endpoints=${main}`]);
  await patiently('all stores in the status', async () => covered.test((await status()).stdout));
  const archived = async (): Promise<string> =>
    keysOf((await stateAt(archiveOn(new FileStore(at('pods-archive'))), { type: 'latest' })).machine);
  await patiently('the Pods in their archive', async () => (await archived()).includes('/registry/pods/shop/web-'));

  await kubectl.ok(['delete', 'namespace', 'shop', '--wait=false']);
  await patiently('the deletion', async () => !(await kubectl.ok(['get', 'namespaces'])).includes('shop'));
  await patiently('empty stores', async () => (await countIn(pods, 'pods')) + (await countIn(events, 'events')) === 0);
});

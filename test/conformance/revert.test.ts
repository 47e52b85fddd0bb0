import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { type RevertOptions, revert } from '../../cli/past/revert.ts';
import type { Answer } from '../apiserver/kit/server.ts';
import { deployment } from '../history/shop.ts';
import { Cluster, client, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { eventually } from '../kit/wait.ts';
import { keelson, succeeds } from './undelete-kit.ts';

/** `keelson revert` after changes by the real kubectl. helm.test.ts reverts an upgrade. */

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let cluster: Cluster;
let kubectl: Kubectl;

before(async () => {
  folder = await temporaryFolder();
  const key = join(folder.path, 'key');
  await writeFile(key, randomBytes(32).toString('base64'), { mode: 0o600 });
  const backup = [`--backup-url=file://${join(folder.path, 'archive')}`, `--backup-key-file=${key}`];
  cluster = await Cluster.start(join(folder.path, 'data'), ['--members', '1', ...backup]);
  const verify = () => keelson(cluster.endpoints.kubeconfig, 'backup', 'verify', ...backup);
  await eventually('the archive has a base', async () => (await verify()).code === 0, {
    timeoutMs: 60_000,
  });
  kubectl = new Kubectl(client('KUBECTL_NEW'), cluster.endpoints.kubeconfig, join(folder.path, 'cache'));
});
after(async () => {
  await cluster?.stop();
  await folder?.remove();
});

const k = (line: string, input?: object): Promise<string> =>
  kubectl.ok(line.split(' '), input && JSON.stringify(input));
const get = async (what: string): Promise<Answer['body']> => JSON.parse(await k(`get ${what} -o json`));
const revision = async (): Promise<string> =>
  JSON.parse(await k('get --raw /api/v1/namespaces')).metadata.resourceVersion;
const list = (...items: readonly object[]): object => ({ apiVersion: 'v1', kind: 'List', items });
const object = (kind: string, name: string, rest: object, labels: object = {}): object => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, labels },
  ...rest,
});

/** Runs the command in this process, and `meanwhile` while it waits for the confirmation. */
async function run(words: readonly string[], options: RevertOptions, meanwhile?: () => Promise<unknown>) {
  let shown = '';
  const show = (text: string): void => {
    shown += `${text}\n`;
  };
  const confirm = async (): Promise<boolean> => (await meanwhile?.()) !== false;
  const result = await revert(words, { kubeconfig: cluster.endpoints.kubeconfig, ...options }, { show, confirm });
  return { ...result, text: shown + result.text };
}

test('a namespace returns to its state, without conflicts for apply, and the revert can be reverted', async () => {
  const settings = (colour: string): object => object('ConfigMap', 'settings', { data: { colour } });
  await k('create namespace shop');
  await k(
    'apply -n shop --server-side -f -',
    list(settings('red'), deployment('web', 1), object('ConfigMap', 'old', {})),
  );
  const [to, { metadata: old }] = [await revision(), await get('-n shop cm/old')];
  await k('patch -n shop cm/settings -p {"data":{"colour":"blue","size":"9"}}');
  await k('set image -n shop deploy/web *=broken');
  await k('scale -n shop deploy/web --replicas=2');
  await k(
    'patch -n shop deploy/web --subresource=scale --field-manager=kube-controller-manager --type=merge -p {"spec":{"replicas":3}}',
  );
  await k('delete -n shop cm/old');
  await k('create -n shop configmap new');

  const unconfirmed = await keelson(cluster.endpoints.kubeconfig, 'revert', 'ns/shop', '--to', to);
  assert.match(`${unconfirmed.code} ${unconfirmed.stderr}`, /^2 .*add --yes/);
  assert.match(unconfirmed.stdout, /data\.colour: "blue" -> "red"/);
  await assert.rejects(
    run(['ns/shop'], { to }, async () => false),
    /nothing was written/,
  );
  assert.match((await run(['ns/shop'], { to, dryRun: true })).text, /would revert 3 objects/);

  const status = () => k('patch -n shop deploy/web --subresource=status -p {"status":{"collisionCount":5}}');
  const { text, isComplete } = await run(['ns/shop'], { to }, status);
  assert.ok(isComplete, text);
  assert.match(text, /keep +configmaps\/new/);
  assert.match(text, /spec\.replicas: 3 -> 1.*may delete Pod web-.*1 object still differs/s);
  assert.doesNotMatch(text, /replicasets|pods/);
  const [config, web, back] = (await get('-n shop cm/settings deploy/web cm/old')).items;
  assert.deepEqual([config.data, web.spec.replicas, back.metadata.uid], [{ colour: 'red' }, 1, old.uid]);
  assert.notEqual(web.spec.template.spec.containers[0].image, 'broken');
  await k('apply -n shop --server-side --dry-run=server -f -', settings('green'));
  assert.match((await run(['ns/shop'], { to })).text, /Nothing to revert/);
  assert.match((await run(['ns/shop'], { to, deleteCreated: true })).text, /Reverted 1 object /);

  const undo = /To undo this: keelson (.*)/.exec(text)?.[1]?.split(' ') ?? [];
  await succeeds(keelson(cluster.endpoints.kubeconfig, ...undo, '--yes'));
  const { items } = await get('-n shop cm --field-selector=metadata.name!=kube-root-ca.crt');
  assert.deepEqual(
    items.map(({ data }: Answer['body']) => data),
    [{ colour: 'blue', size: '9' }],
  );
});

test("an autoscaler's replicas stay although they have no manager", async () => {
  const names = ['auto', 'paused', 'plain'];
  const withoutReplicas = (name: string): object =>
    JSON.parse(JSON.stringify(deployment(name, 1), (key, value) => (key === 'replicas' ? undefined : value)));
  await k('create namespace scaled');
  await k('apply -n scaled --server-side -f -', list(...names.map(withoutReplicas)));
  const to = await revision();
  await k('set image -n scaled deploy/auto *=broken');
  await k('scale -n scaled deploy/paused --replicas=0');
  await k('scale -n scaled deploy/plain --replicas=2');
  await k('autoscale -n scaled deploy/auto deploy/paused --min=2 --max=2');
  await k('wait -n scaled deploy/auto --for=jsonpath={.spec.replicas}=2 --timeout=60s');
  const { text } = await run(['ns/scaled'], { to, dryRun: true });
  assert.match(text, /apps\/auto in scaled\n.*"broken" -> .*\n.*spec\.replicas stays/);
  assert.match(text, /apps\/paused in scaled\n +spec\.replicas: 0 -> 1/);
  assert.match(text, /apps\/plain in scaled\n +spec\.replicas: 2 -> 1/);
});

test('a mistyped namespace or release is reported', async () => {
  const to = await revision();
  await assert.rejects(run(['ns/shpo'], { to }), /namespaces "shpo" not found/);
  assert.match((await run([], { to, release: 'web' })).text, /the namespace "default" has no release "web"/);
});

test('only the changes of the named manager are reversed, also from the archive', async () => {
  const patch = (manager: string, data: object) =>
    k(`patch cm/shared --field-manager=${manager} -p ${JSON.stringify({ data })}`);
  await k('create -f -', object('ConfigMap', 'shared', { data: { a: '0', b: '0', c: '0', d: '0' } }));
  const to = await revision();
  await patch('good', { a: '1' });
  await patch('bad', { a: '2', b: '2', c: null, e: '2' });
  await patch('good', { b: '3', d: '3' });
  await succeeds(cluster.etcdctl(['compact', await revision()]));
  await k('create configmap made --from-literal=a=1 --field-manager=bad');
  await k('create configmap other --from-literal=a=1 --field-manager=good');
  const options = { to, manager: 'bad', deleteCreated: true };
  const { text } = await run([], options);
  assert.match(text, /data\.b stays: it was changed again later.*Reverted 2 objects.*archive.*--all-namespaces/s);
  assert.deepEqual((await get('cm/shared')).data, { a: '1', b: '3', c: '0', d: '3' });
  assert.match((await run([], options)).text, /^Nothing to revert/);
});

test('immutable fields and changes since the diff are reported, and the rest is reverted', async () => {
  const all = (word: string, rest: object = {}): object =>
    list(
      ...['busy', 'plain'].map((name) => object('ConfigMap', name, { data: { word } }, { app: 'x' })),
      object('ConfigMap', 'frozen', { data: { word }, ...rest }, { app: 'x' }),
      object('ConfigMap', 'unselected', { data: { word } }),
    );
  await k('apply -f -', all('old'));
  const to = await revision();
  await k('apply -f -', all('new', { immutable: true }));
  assert.match((await run([], { to, selector: 'app=x', dryRun: true })).text, /would revert 2 of 3 objects/);
  const { text, isComplete } = await run([], { to, selector: 'app=x' }, () => k('annotate cm/busy a=b'));
  assert.match(text, /rejected configmaps\/frozen.*immutable.*changed +configmaps\/busy.*Reverted 1 of 3 objects/s);
  assert.equal(isComplete, false);
  assert.equal(await k('get cm busy plain frozen unselected -o jsonpath={.items[*].data.word}'), 'new old new new');
  assert.match(await k('apply view-last-applied cm/plain'), /word: old/);
});

test('a user sees and reverts only what the user may, and Secrets are masked', async () => {
  const both = (word: string): object =>
    list(object('ConfigMap', 'open', { data: { word } }), object('Secret', 'closed', { stringData: { word } }));
  await k('create namespace team');
  await k('create -n team serviceaccount reader');
  await k('create -n team role reader --verb=list --resource=configmaps');
  await k('create -n team rolebinding reader --role=reader --serviceaccount=team:reader');
  await k('apply -n team -f -', both('first'));
  const to = await revision();
  await k('apply -n team -f -', both('second'));
  const config = parse(await readFile(cluster.endpoints.kubeconfig, 'utf8'));
  const token = (await k('create -n team token reader')).trim();
  for (const entry of config.users) entry.user = { token };
  const kubeconfig = join(folder.path, 'reader');
  await writeFile(kubeconfig, JSON.stringify(config));

  const limited = await run([], { to, namespace: 'team', kubeconfig, showSecrets: true });
  assert.match(limited.text, /cannot update resource "configmaps".*Reverted 0 of 1 object/s);
  assert.doesNotMatch(JSON.stringify(limited), /closed/);
  await assert.rejects(run(['secret/closed'], { to, namespace: 'team', kubeconfig }), /cannot list/);
  // Every ServiceAccount may list ClusterTrustBundles.
  assert.doesNotMatch(JSON.stringify(await run([], { to, allNamespaces: true, kubeconfig })), /closed|open/);
  await k('delete clusterrolebinding system:cluster-trust-bundle-discovery');
  await assert.rejects(run([], { to, allNamespaces: true, kubeconfig }), /cannot list any resource/);

  const values = new RegExp(`first|${btoa('first')}`);
  const options = { to, namespace: 'team', dryRun: true };
  assert.doesNotMatch(JSON.stringify(await run(['secret/closed'], options)), values);
  assert.match((await run(['secret/closed'], { ...options, showSecrets: true })).text, values);
});

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../io/node/free-ports.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { writeKubeconfig } from '../kit/kubernetes.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output, type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const EVENT_TTL_MS = 2_000;

/** Counts the connections to a port, and passes them on to another port if there is one. */
async function startRecorder(to?: number) {
  const server = createServer((socket) => {
    recorder.connections++;
    if (to === undefined) return void socket.destroy();
    const other = connect(to, '127.0.0.1').on('error', () => socket.destroy());
    socket
      .on('error', () => other.destroy())
      .pipe(other)
      .pipe(socket);
  }).unref();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const recorder = { port, url: `https://127.0.0.1:${port}`, connections: 0 };
  return recorder;
}

/** Returns objects that name a server in every way in which an API server would call it. */
function objectsNaming({ port, url }: { readonly port: number; readonly url: string }): readonly object[] {
  const object = (apiVersion: string, kind: string, name: string, rest: object): object => ({
    apiVersion,
    kind,
    metadata: { name },
    ...rest,
  });
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v1', schema }));
  const conversion = { strategy: 'Webhook', webhook: { clientConfig: { url }, conversionReviewVersions: ['v1'] } };
  const names = { plural: 'berths', kind: 'Berth' };
  const rules = [{ apiGroups: [''], apiVersions: ['*'], operations: ['*'], resources: ['configmaps'] }];
  const hook = { clientConfig: { url }, rules, failurePolicy: 'Ignore', sideEffects: 'None' };
  const service = { namespace: 'default', name: 'remote', port };
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: port } },
  };
  return [
    object('v1', 'Secret', 'password', { stringData: { text: 'hunter2' } }),
    object('v1', 'Node', 'worker', { status }),
    object('v1', 'Service', 'remote', { spec: { type: 'ExternalName', externalName: 'localhost' } }),
    object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'berths.acme.io', {
      spec: { group: 'acme.io', scope: 'Namespaced', names, versions, conversion },
    }),
    object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'hook', {
      webhooks: [{ name: 'hook.acme.io', admissionReviewVersions: ['v1'], ...hook }],
    }),
    object('apiregistration.k8s.io/v1', 'APIService', 'v1.remote.io', {
      spec: { group: 'remote.io', version: 'v1', service, groupPriorityMinimum: 1, versionPriority: 1 },
    }),
  ];
}

test('a drill proves and serves the archive of a master, and no copy touches production', async (t) => {
  const folder = await temporaryFolder();
  const processes: (Running | undefined)[] = [];
  t.after(async () => {
    await Promise.all(processes.map((each) => each?.stop('SIGKILL')));
    await folder.remove();
  });
  const at = (name: string): string => join(folder.path, name);
  const keelson = (...args: readonly string[]) => run(process.execPath, [KEELSON, ...args], WAIT);
  const kubectlOf =
    (kubeconfig: string) =>
    (args: string, input = '') =>
      run(client('KUBECTL'), [`--kubeconfig=${kubeconfig}`, `--cache-dir=${at('cache')}`, ...args.split(' ')], {
        input,
        ...WAIT,
      });

  const [storePort = 0, peerPort] = await freePorts(2);
  const urls = [
    `--listen-client-urls=http://127.0.0.1:${storePort}`,
    `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
  ];
  processes.push(start(process.execPath, [KEELSON, 'member', `--data-dir=${at('other')}`, ...urls]));
  const [store, servers] = await Promise.all([startRecorder(storePort), startRecorder()]);
  await writeFile(at('key'), randomBytes(32).toString('base64'));
  await writeFile(at('policy'), '{"apiVersion":"audit.k8s.io/v1","kind":"Policy","rules":[{"level":"Metadata"}]}');
  const archive = [`--backup-url=file://${at('archive')}`, `--backup-key-file=${at('key')}`];
  const source = await Machine.onLoopback(at('source'));
  const args = [
    ...['server', '--init', ...archive, '--secrets-encryption', '--etcd-prefix=/acme', `--event-ttl=${EVENT_TTL_MS}ms`],
    `--etcd-servers-overrides=/podtemplates#http://127.0.0.1:${store.port}`,
    ...[`--oidc-issuer-url=${servers.url}`, '--oidc-client-id=acme', `--audit-policy-file=${at('policy')}`],
    `--audit-webhook-config-file=${writeKubeconfig(at('sink'), { server: servers.url, token: 'sink' })}`,
  ];
  processes.push(source.launch(args));
  await source.untilReady();
  const production = kubectlOf(at('source/kubeconfig'));
  await output(
    production('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objectsNaming(servers) })),
  );
  await output(production('wait --for=condition=Established --timeout=100s crd/berths.acme.io'));
  const berths = '/apis/acme.io/v1/namespaces/default/berths';
  const berth = { apiVersion: 'acme.io/v1', kind: 'Berth', metadata: { name: 'north' } };
  await eventually('a Berth', async () => (await source.send('POST', berths, berth)).code === 201, WAIT);
  const event = { metadata: { name: 'moored' }, involvedObject: { namespace: 'default' } };
  const created = await output(
    production('create --raw /api/v1/namespaces/default/events -f -', JSON.stringify(event)),
  );
  const revision = Number(/"resourceVersion":"(\d+)"/.exec(created)?.[1]);
  await output(production('delete secret password'));
  const drill = ['backup', 'drill', `--data-dir=${source.dataDir}`, `--temp-dir=${at('tmp')}`, '-o', 'json'];
  const isArchived = async () => (await keelson(...drill, `--at=${revision + 1}`)).code === 0;
  await eventually('the upload', isArchived, WAIT);
  await source.server?.stop();
  assert.match(await output(keelson('backup', 'verify', `--data-dir=${source.dataDir}`)), /The archive is sound/);
  assert.ok(store.connections > 0 && servers.connections > 0, 'production calls the recorders');
  const archived = await readdir(at('archive'), { recursive: true });
  // A port may still have connections of the stopped master to accept.
  await pause(200);
  store.connections = servers.connections = 0;

  await t.test('--keep serves the past read-only', async () => {
    const keep = start(process.execPath, [KEELSON, ...drill, `--at=${revision}`, '--keep']);
    processes.push(keep);
    await keep.waitFor(/^\}\n/m, WAIT.timeoutMs);
    const expired = pause(2 * EVENT_TTL_MS);
    const report = JSON.parse(keep.output()) as Record<'server' | 'kubeconfig', string> & Record<string, unknown>;
    assert.deepEqual(
      ['ok', 'revision', 'certificates', 'problems', 'warnings'].map((field) => report[field]),
      [true, revision, 'master', [], ['other stores have /podtemplates: drill their archives too']],
    );
    assert.equal((await stat(dirname(report.kubeconfig))).mode & 0o777, 0o700);
    const past = kubectlOf(report.kubeconfig);
    const head = () => output(past('get --raw /api/v1/namespaces/default/configmaps'));
    const before = await head();
    assert.equal(atob(await output(past('get secret password -o jsonpath={.data.text}'))), 'hunter2');
    assert.equal(await output(past('get berths -o name')), 'berth.acme.io/north\n');
    assert.match(await output(past('describe node worker')), /InternalIP: +127\.0\.0\.1/);
    assert.doesNotMatch(await output(past('api-resources')), /remote\.io/);
    await output(past('get all,podtemplates,apiservices -A'));
    const rejected: readonly (readonly [string, RegExp])[] = [
      ['create configmap new', /read-only copy of a past cluster/],
      ['create configmap new --dry-run=server', /read-only copy of a past cluster/],
      ['delete secret password', /read-only copy of a past cluster/],
      ['get --raw /api/v1/nodes/worker/proxy/healthz', /does not connect to nodes/],
      ['get --raw /apis/acme.io/v2/berths', /NotFound/],
      ['get --raw /apis/remote.io/v1/things', /NotFound/],
    ];
    for (const [args, message] of rejected) assert.match((await past(args)).stderr, message, args);
    const foreign = await production(`--server=${report.server} get secrets`);
    assert.match(foreign.stderr, /unknown authority/, 'the copy has a CA of its own');
    await expired;
    assert.match(await output(past('get events -o name')), /event\/moored/);
    assert.equal(await head(), before, 'the revision has not changed');
    assert.equal(await keep.stop('SIGINT'), 0);
    assert.deepEqual([keep.errors().replace(/^Restoring: .*\n/gm, ''), await readdir(at('tmp'))], ['', []]);
    assert.deepEqual([store.connections, servers.connections], [0, 0]);
    assert.deepEqual(await readdir(at('archive'), { recursive: true }), archived);
  });

  await t.test("a restored master uses the source's other stores only if its flags name them", async () => {
    await output(keelson('backup', 'restore', ...archive, '--latest', `--data-dir=${at('copy')}`));
    const copy = await Machine.onLoopback(at('copy'));
    const rejected = copy.launch(['server', '--init']);
    processes.push(rejected);
    assert.equal(await rejected.exited, 2);
    assert.match(rejected.errors(), /kept \/podtemplates in other stores/);
    processes.push(copy.launch(['server', '--init', '--etcd-servers-overrides=', ...archive]));
    await copy.untilReady();
    await copy.untilServing();
    assert.equal((await copy.send('GET', '/api/v1/podtemplates')).code, 200);
    assert.equal(store.connections, 0);
  });

  await t.test('history, diff and undelete read the timeline before a restore', async () => {
    const earlier = (...args: readonly string[]) =>
      output(keelson(...args, `--data-dir=${at('copy')}`, '--timeline=1'));
    assert.match(await earlier('history', 'secret/password'), /deleted.*created/s);
    assert.match(await earlier('diff', `--since=${revision}`, '-n', 'default'), /password/);
    await earlier('undelete', 'secret/password');
    const restored = kubectlOf(at('copy/kubeconfig'));
    assert.equal(atob(await output(restored('get secret password -o jsonpath={.data.text}'))), 'hunter2');
    assert.equal(store.connections, 0);
  });

  await t.test('an archive that has lost the keys fails', async () => {
    const files = at('archive/00000001/files');
    await rm(files, { recursive: true });
    await mkdir(files);
    const { code, stdout } = await keelson(...drill, `--at=${revision}`, '--timeline=1');
    assert.equal(code, 1);
    assert.match(stdout, /lacks the keys of masters/);
  });
});

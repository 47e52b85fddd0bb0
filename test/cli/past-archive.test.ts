import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { encryptionOf } from '../../apiserver/store/encryption/encryption.ts';
import { copyName } from '../../backup/mirror-timelines.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import { diff, history, undelete } from '../../cli/past/commands.ts';
import { withConfiguredArchive } from '../../config/archive-sources.ts';
import { ARCHIVE_SETTINGS } from '../../config/table/backup.ts';
import { startCluster } from '../../embed/index.ts';
import { pastArchive } from '../../history/archive/spans.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { archiveOn, FIXTURE_KEY, fixtureKeys } from '../backup/kit.ts';
import { crd } from '../history/shop.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, runningCluster } from '../member/kit.ts';

const ENCRYPTION = `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers: [{ aesgcm: { keys: [{ name: one, secret: ${randomBytes(32).toString('base64')} }] } }]
`;
const CRD = 'apiextensions.k8s.io/customresourcedefinitions/orders.acme.io';
const ETCD_ID = 0xabcn;
const quiet = (): void => undefined;

describe('history, diff and undelete on the archive of a followed etcd', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const file = (name: string): string => join(folder.path, name);
  const openArchive = () => archiveOn(new FileStore(file('archive')), fixtureKeys('encrypted'));
  const named = () => ({ 'backup-url': `file://${file('archive')}`, 'backup-key-file': file('key') });
  const flags = (more: Readonly<Record<string, string>> = {}) => ({
    archive: new Map(Object.entries({ ...named(), ...more })),
    limit: '20',
  });
  const withKeys = () => flags({ 'encryption-provider-config': file('encryption') });

  /** Archives the revisions 2 to 9, and 12 to 14. */
  before(async () => {
    folder = await temporaryFolder();
    await writeFile(file('key'), FIXTURE_KEY);
    await writeFile(file('encryption'), ENCRYPTION);
    const cluster = await runningCluster(1);
    const [kv, member] = [cluster.client('m1'), cluster.member('m1')];
    const put = (path: string, object: object) => {
      const key = `/registry/${path}`;
      const [resource = '', ...rest] = path.split('/');
      const json = JSON.stringify({
        apiVersion: 'v1',
        metadata: { name: rest.at(-1), uid: path.replaceAll('/', '.') },
        ...object,
      });
      const value = encryptionOf(ENCRYPTION)({ group: '', resource }).toStorage(Buffer.from(json), key);
      return kv.put({ ...EMPTY_PUT_REQUEST, key, value });
    };
    const remove = (path: string) => kv.deleteRange({ key: `/registry/${path}`, rangeEnd: '', prevKv: false });
    const paint = (colour: string) => put('configmaps/default/paint', { kind: 'ConfigMap', data: { colour } });
    const record = async (writes: () => Promise<unknown>): Promise<void> => {
      const logger = { info: quiet, warn: quiet, error: quiet };
      const options = { archive: openArchive(), logger, cluster: copyName(ETCD_ID, 1n) };
      const archiver = new Archiver(member, { ...options, limits: { tickMs: 5, segmentMs: 5 } });
      const hasBase = async () =>
        (await options.archive.bases({ number: 1 })).at(-1)?.revision === member.machine.revision;
      await until(hasBase);
      await writes();
      await until(() => archiver.status().revision === member.machine.revision);
      await archiver.close();
    };
    await put('namespaces/kube-system', { kind: 'Namespace' });
    await put('namespaces/default', { kind: 'Namespace' });
    await record(async () => {
      await paint('red');
      await put('secrets/default/db', { kind: 'Secret', data: { word: btoa('keel') } });
      const status = { acceptedNames: { plural: 'orders', singular: 'order', kind: 'Order' } };
      await put(CRD, { ...crd('orders', 'Order'), metadata: { name: 'orders.acme.io', uid: CRD }, status });
      await put('acme.io/orders/default/first', { apiVersion: 'acme.io/v1', kind: 'Order' });
      await remove('acme.io/orders/default/first');
      await remove(CRD);
    });
    await paint('green');
    await paint('blue');
    await put('configmaps/default/other', { kind: 'ConfigMap' });
    await record(async () => {
      await remove('secrets/default/db');
      await paint('white');
    });
  });
  after(async () => {
    await destroyClusters();
    await folder?.remove();
  });

  /** Sets variables until the test ends. */
  function setVariables(t: TestContext, variables: Readonly<Record<string, string>>): void {
    const { env } = process;
    process.env = { ...env, KEELSON_CONFIG_FILE: 'none', ...variables };
    t.after(() => void (process.env = env));
  }

  it('is the archive of an API server on that etcd, and of no other', async () => {
    const spans = await pastArchive(openArchive()).spans(ETCD_ID);
    assert.equal(spans.map(({ from, to }) => `${from}-${to}`).join(), '3-9,12-14');
    await assert.rejects(pastArchive(openArchive()).spans(0xabn), /it belongs to another cluster/);
  });

  it('shows the versions, and names the gap and both ends', async () => {
    const { text } = await history(['cm/paint'], flags());
    assert.match(text, /^14 .* changed .*"blue" -> "white"\n11 .* changed .*"red" -> "blue"\n4 .* created/m);
    assert.match(text, /^Note: the history has a gap between revision 9 \(\S+\) and revision 12 \(\S+\), whose/m);
    assert.match(text, /^Note: the archive ends at revision 14 \(\S+\), and later changes are unknown/m);
    await assert.rejects(
      history(['cm/never'], flags()),
      /not found; the history begins at revision 3; .* a gap .* ends/,
    );
    assert.match((await history(['order/first'], flags())).text, /^8 .* deleted .*\n7 .* created/m);
  });

  it('compares with the end, and rejects a point that it lacks', async () => {
    const { text } = await diff({ ...withKeys(), since: '5', namespace: 'default' });
    assert.deepEqual(text.match(/^\w+ +\w+\/\w+/gm)?.toSorted(), [
      'changed  configmaps/paint',
      'created  configmaps/other',
      'deleted  secrets/db',
    ]);
    for (const [since, message] of [
      ['10', /revision 10 is not in the history: the archive has \S+ to \S+, \S+ to/],
      ['1h', /is not in the history: the archive has/],
      ['15', /revision 15 is not in the history yet; the archive ends at revision 14/],
      [new Date(Date.now() + 1000).toISOString(), /is not in the history yet/],
    ] as const)
      await assert.rejects(diff({ ...flags(), since }), message);
  });

  it('lists the deletions of all spans', async () => {
    const { text } = await undelete([], { ...withKeys(), list: true });
    assert.match(text, /^13 .* secrets\/db\n9 .*\/orders.acme.io\n8 .* orders.acme.io\/first\n[\s\S]* a gap /m);
  });

  it('masks Secrets, and names the flag for those that it cannot decrypt', async () => {
    const shown = async (more = {}) => JSON.stringify(await history(['secret/db'], { ...withKeys(), ...more }));
    assert.ok(!(await shown()).includes(btoa('keel')));
    assert.ok((await shown({ showSecrets: true })).includes(btoa('keel')));
    const advice = /cannot be decrypted[\s\S]*to decrypt secrets, check --encryption-provider-config/;
    await assert.rejects(history(['secret/db'], flags()), advice);
    assert.match((await diff({ ...flags(), since: '5' })).text, advice);
    assert.match((await undelete([], { ...flags(), list: true })).text, advice);
  });

  it('copies a decrypted Secret into another cluster, and shows first what a webhook changes', async (t) => {
    const cluster = await startCluster({ nodes: 0 });
    t.after(() => cluster.stop());
    const values: unknown[] = [];
    await cluster.addWebhook({
      type: 'mutating',
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }],
      handle: ({ object }) => {
        values.push(object?.['data']);
        Object.assign(object ?? {}, { data: { word: btoa('hull') } });
      },
    });
    let plan = '';
    const dialog = (answer: boolean) => ({ show: (text: string) => void (plan = text), confirm: async () => answer });
    const options = { ...withKeys(), kubeconfig: cluster.kubeconfig, otherCluster: true };
    await assert.rejects(undelete(['secret/db'], options, dialog(false)), /cancelled; nothing was written/);
    assert.match(plan, /^to restore +default +secrets\/db +admission changes data.word$.*is NOT the recorded one/ms);
    assert.match((await undelete(['secret/db'], options, dialog(true))).text, /^Restored 1 object/m);
    assert.deepEqual(values.at(-1), { word: btoa('keel') });
  });

  it('rejects flags that do not fit', async () => {
    for (const [options, message] of [
      [flags({ 'etcd-prefix': '/other' }), /no Kubernetes objects under \/other; check --etcd-prefix/],
      [{ ...flags(), timeline: '2' }, /there is no timeline 2/],
      [{ ...flags(), kubeconfig: 'config' }, /so --kubeconfig does not apply/],
      [{ ...flags(), namespace: '' }, /--namespace must not be empty/],
    ] as const)
      await assert.rejects(history(['cm/paint'], options), message);
  });

  it('takes the settings from variables and the file, but not beside --backup-url', async () => {
    await writeFile(file('config'), 'backup-url: file:///a\nbackup-key-file: a.key\nlog-level: warn\n');
    const environment = { KEELSON_CONFIG_FILE: file('config'), KEELSON_BACKUP_URL: 'file:///b' };
    const select = (given: object) =>
      Object.fromEntries(withConfiguredArchive(new Map(Object.entries(given)), ARCHIVE_SETTINGS, environment));
    assert.deepEqual(select({}), { 'backup-url': 'file:///b', 'backup-key-file': 'a.key' });
    assert.deepEqual(select({ 'backup-key-file': 'c.key' }), { 'backup-url': 'file:///b', 'backup-key-file': 'c.key' });
    assert.deepEqual(select({ 'backup-url': 'file:///c' }), { 'backup-url': 'file:///c' });
  });

  it('reads a configured archive only if the server has no history, and is of the same cluster', async (t) => {
    let past: readonly [status: number, body: object] = [404, { kind: 'Status', details: {} }];
    let uid = 'namespaces.kube-system';
    const server = createServer(({ url = '' }, response) => {
      const [status, body] = url.startsWith('/keelson/') ? past : [200, { metadata: { uid } }];
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const cluster = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
    const contexts = [{ name: 'a', context: { cluster: 'a' } }];
    await writeFile(
      file('kube'),
      JSON.stringify({ clusters: [{ name: 'a', cluster }], contexts, 'current-context': 'a' }),
    );
    const list = async (archive = {}) =>
      (await undelete([], { list: true, archive: new Map(Object.entries(archive)) })).text;
    setVariables(t, { KUBECONFIG: file('kube') });
    await assert.rejects(list(), /has no history: .* To get one, record the cluster with keelson backup follow/);

    Object.assign(process.env, { KEELSON_BACKUP_URL: named()['backup-url'], KEELSON_BACKUP_KEY_FILE: file('key') });
    assert.match(await list(), /orders.acme.io\/first/);
    past = [403, { kind: 'Status', message: 'forbidden: User "ann" cannot get path "/keelson/v1/deleted"' }];
    uid = 'another';
    await assert.rejects(list(), /the configured archive belongs to another cluster/);
    past = [200, { objects: [], notes: [] }];
    assert.equal(await list(), 'No deleted objects were found.');
    assert.match(await list({ 'from-archive': 'true' }), /orders.acme.io\/first/);
  });
});

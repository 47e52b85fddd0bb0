import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { findOwnMember } from '../../cli/health/own-member.ts';
import { withImageDirectory } from '../../config/member/image-directory.ts';
import { BITNAMI, FROM_FILES, IMAGE_VARIABLES } from '../../config/member/image-table.ts';
import { memberOptions } from '../../config/member/options.ts';
import { loadMemberSettings, variableOf } from '../../config/member/sources.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import type { FileReader } from '../../io/interfaces.ts';
import { createMemoryDisk } from '../../io/memory/disk.ts';
import { noteDefaults } from '../../member/start/metadata.ts';

type Texts = Readonly<Record<string, string>>;

const IMAGE = { KEELSON_IMAGE_DEFAULTS: 'true' };
const [MOUNTED] = BITNAMI.files;

const filesOf = (texts: Texts): FileReader => ({
  exists: (path) => path in texts,
  read: (path) => Buffer.from(texts[path] ?? assert.fail('no such file')),
});

function load(flags: Texts, variables: Texts = {}, files: Texts = {}) {
  return loadMemberSettings(new Map(Object.entries(flags)), { ...IMAGE, ...variables }, filesOf(files));
}

/** Returns the data directory in a container with these stores and volumes. */
async function locate(
  settings: Texts,
  {
    etcd = [],
    keelson = [],
    volumes = [],
    recent = [],
  }: Readonly<Partial<Record<'etcd' | 'keelson' | 'volumes' | 'recent', string[]>>>,
): Promise<string> {
  const disk = createMemoryDisk();
  const mounts = ['/var/lib/etcd', ...volumes];
  for (const path of ['/data', ...mounts, ...etcd.map((dir) => `${dir}/member/snap`)]) await disk.makeDirectory(path);
  for (const path of keelson.map((dir) => `${dir}/backend/CURRENT`)) {
    await disk.makeDirectory(dirname(path));
    await disk.writeFileAtomically(path, Buffer.from('1 apart\n'));
  }
  for (const dir of recent) await noteDefaults(disk, dir);
  const flags = Object.fromEntries(Object.entries(settings).filter(([name]) => name in MEMBER_SETTINGS));
  const container = { disk, workingDir: '/', volumes: mounts, isOnVolume: (path: string) => mounts.includes(path) };
  return (
    await withImageDirectory(load(flags, { ALLOW_NONE_AUTHENTICATION: 'yes', ...settings }), container)
  ).settings.get('data-dir');
}

test('in the image, a member without settings is declared, and reachable from other containers', () => {
  const { settings } = load({});
  assert.equal(settings.get('declared-members'), true);
  assert.deepEqual(settings.get('listen-client-urls'), ['http://0.0.0.0:2379']);
  assert.deepEqual(settings.get('advertise-client-urls'), ['http://127.0.0.1:2379']);
});

test('the default address needs a password or a waiver, unless an earlier release created the directory', async () => {
  const [bare, dir] = [{ ALLOW_NONE_AUTHENTICATION: '' }, ['/var/lib/etcd']];
  for (const found of [{}, { etcd: dir }, { keelson: dir, recent: dir }])
    await assert.rejects(locate(bare, found), /would serve the network without authentication/);
  assert.equal(await locate(bare, { keelson: dir }), dir[0]);
  for (const chosen of [{ ETCD_ROOT_PASSWORD_FILE: '/password' }, { ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379' }])
    assert.equal(await locate({ ...bare, ...chosen }, {}), dir[0]);
});

test('a member that listens everywhere advertises the host of its peer URL', () => {
  const advertised = (flags: Texts) => load(flags).settings.textOf('advertise-client-urls');
  assert.equal(advertised({ 'initial-advertise-peer-urls': 'http://etcd1:2380' }), 'http://etcd1:2379');
  const flags = { 'listen-peer-urls': 'http://[2001:db8::1]:2380', 'listen-client-urls': 'https://[::]:443' };
  assert.equal(advertised(flags), 'https://[2001:db8::1]:443');
  assert.equal(advertised({ 'listen-peer-urls': 'http://0.0.0.0:2380' }), 'http://127.0.0.1:2379');
});

test('flags and variables override the defaults without a conflict, and one variable turns all of them off', () => {
  const { settings } = load({ 'data-dir': '/etcd' }, { ETCD_DECLARED_MEMBERS: 'false' });
  assert.deepEqual([settings.get('data-dir'), settings.get('declared-members')], ['/etcd', false]);
  assert.equal(load({ 'listen-client-urls': 'http://192.0.2.1:2379' }).settings.has('advertise-client-urls'), false);
  assert.deepEqual(load({}, { KEELSON_IMAGE_DEFAULTS: 'false', ETCD_CFG_NAME: 'a' }).settings.names(), []);
});

test('a store that asks for TLS never serves without it in silence', () => {
  const http = { ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379' };
  for (const name of ['CERT_FILE', 'AUTO_TLS', 'TRUSTED_CA_FILE', 'CLIENT_CERT_AUTH']) {
    const value = name.endsWith('FILE') ? '/a.crt' : 'true';
    assert.throws(() => load({}, { [`ETCD_${name}`]: value }), new RegExp(`needs an https URL.*\\(ETCD_${name}\\)`));
    assert.throws(() => load({}, { ...http, [`ETCD_CFG_${name}`]: value }), new RegExp(`\\(ETCD_CFG_${name}\\)`));
  }
  const { notices } = memberOptions(load({ 'auto-tls': 'true', 'peer-auto-tls': 'true' }, http).settings);
  const unused = notices.filter(({ message }) => message === 'flag without effect');
  assert.deepEqual(unused.map(({ fields }) => fields['flag']).join(), 'auto-tls,peer-auto-tls');
  assert.equal(load({}, { ETCD_AUTO_TLS: 'false' }).settings.textOf('listen-client-urls'), 'http://0.0.0.0:2379');
});

test('only the image accepts ETCD_ENABLE_V2, with a warning', () => {
  const { notices } = load({}, { ETCD_ENABLE_V2: 'true' });
  assert.equal(notices.find(({ level }) => level === 'warn')?.fields['flag'], 'enable-v2');
  assert.throws(() => load({}, { ETCD_ENABLE_V2: 'true', KEELSON_IMAGE_DEFAULTS: '' }), /v2 store is not implemented/);
});

test('each rejected variable of the table is named without its value, and a harmless one changes nothing', async () => {
  for (const row of IMAGE_VARIABLES)
    for (const name of row.names)
      if (row.fate === 'rejected') {
        const value = row.when('sesame') ? 'sesame' : 'yes';
        await assert.rejects(locate({ [name]: value }, {}), new RegExp(`: ${name} is not supported(?!.*sesame)`));
      } else if (row.fate === 'harmless')
        assert.deepEqual(load({}, { [name]: 'true' }).settings.toJSON(), load({}).settings.toJSON(), name);
  assert.equal(await locate({ ETCD_START_FROM_SNAPSHOT: 'yes' }, { etcd: [BITNAMI.dataDir] }), BITNAMI.dataDir);
  load({}, { ALLOW_NONE_AUTHENTICATION: 'no', ETCD_ROOT_PASSWORD_FILE: '/password', ETCD_DISASTER_RECOVERY: 'no' });
});

test('each setting has the same effect as an ETCD_CFG_ variable and as a NAME_FILE', () => {
  const outcomeOf = (name: string, variables: Texts, files: Texts = {}): unknown => {
    const https = name === 'listen-client-urls' ? {} : { ETCD_LISTEN_CLIENT_URLS: 'https://127.0.0.1:1' };
    try {
      return load({}, { ...https, ...variables }, files).settings.get(name as 'name');
    } catch {
      return 'rejected';
    }
  };
  // In Bitnami's image, these two name the certificate that the member serves.
  const others = ['config-file', 'client-cert-file', 'client-key-file'];
  for (const name of Object.keys(MEMBER_SETTINGS).filter((each) => !others.includes(each)))
    for (const text of ['1', 'http://192.0.2.1:1', 'existing']) {
      const variable = variableOf(name);
      const expected = outcomeOf(name, { [variable]: text });
      assert.deepEqual(outcomeOf(name, { [variableOf(name, 'ETCD_CFG')]: text }), expected, name);
      if (FROM_FILES.some((each) => each === variable))
        assert.deepEqual(
          outcomeOf(name, { [`${variable}_FILE`]: '/value' }, { '/value': `${text}\n` }),
          expected,
          name,
        );
    }
  assert.equal(outcomeOf('cert-file', { ETCD_CFG_CLIENT_CERT_FILE: '/a.crt' }), '/a.crt');
  assert.throws(() => load({}, { ETCD_CFG_CA_FILE: '/ca.crt' }), /ETCD_CFG_CA_FILE is not supported/);
  assert.throws(() => load({}, { ETCD_NAME_FILE: '/missing' }), /ETCD_NAME_FILE/);
});

test("Bitnami's mounted file takes effect, and its errors name it", () => {
  const withFile = (text: string, variables: Texts = {}) => load({}, variables, { [MOUNTED]: text }).settings;
  const settings = withFile('name: a\nsnapshot-count: 5', { ETCD_CFG_NAME: 'b', ETCD_MAX_TXN_OPS: '7' });
  assert.deepEqual([settings.get('name'), settings.get('snapshot-count'), settings.get('max-txn-ops')], ['b', 5, 7]);
  assert.equal(settings.has('listen-client-urls'), false);
  for (const text of ['name: [', 'snapshot-count: many', 'client-transport-security: {cert-file: /a.crt}', 'name: a'])
    assert.throws(() => withFile(text, { ETCD_NAME: 'b' }), /conf\/etcd\.yaml line \d/, text);
});

const DIRECTORIES: readonly (readonly [Texts, Parameters<typeof locate>[1], string | RegExp])[] = [
  [{}, {}, '/var/lib/etcd'],
  [{}, { etcd: ['/var/lib/etcd/default.etcd'] }, '/var/lib/etcd/default.etcd'],
  [{ name: 'm1' }, { etcd: ['/m1.etcd'] }, '/m1.etcd'],
  [{}, { volumes: ['/default.etcd'] }, '/default.etcd'],
  [{}, { volumes: ['/bitnami'] }, BITNAMI.dataDir],
  [{}, { volumes: ['/bitnami'], keelson: ['/var/lib/etcd'] }, '/var/lib/etcd'],
  [{}, { keelson: ['/var/lib/etcd'], etcd: ['/default.etcd'] }, '/var/lib/etcd'],
  [{}, { etcd: ['/var/lib/etcd', '/default.etcd'] }, /\/var\/lib\/etcd and \/default.etcd have data/],
  [{ 'data-dir': 'data.etcd' }, {}, '/var/lib/etcd/data.etcd'],
  [{ 'data-dir': 'data.etcd' }, { etcd: ['/var/lib/etcd/data.etcd'] }, '/var/lib/etcd/data.etcd'],
  [{ 'data-dir': 'data.etcd' }, { keelson: ['/data.etcd'], etcd: ['/var/lib/etcd/data.etcd'] }, '/data.etcd'],
  [{ 'data-dir': 'data/m1' }, { volumes: ['/data'] }, '/data/m1'],
  [{ 'data-dir': 'data' }, {}, '/var/lib/etcd/data'],
  [{ 'data-dir': 'data' }, { volumes: ['/data'] }, '/data'],
  [{ 'data-dir': '/data/m2.etcd' }, { volumes: ['/data'], keelson: ['/data/m1.etcd'] }, '/data/m2.etcd'],
  [{ 'data-dir': '/data', 'restore-to': 'latest' }, { keelson: ['/var/lib/etcd'] }, '/data'],
  [{}, { volumes: ['/data'], etcd: ['/data'], keelson: ['/var/lib/etcd'] }, '/var/lib/etcd'],
  [{ ETCD_DATA_DIR: '/etcd-data' }, {}, '/etcd-data'],
  [{ ETCD_DATA_DIR: '/etcd-data' }, { volumes: ['/bitnami/etcd'] }, BITNAMI.dataDir],
  [{ ETCD_DATA_DIR: '/etcd-data' }, { etcd: [BITNAMI.dataDir] }, BITNAMI.dataDir],
  [{ ETCD_DATA_DIR: '/etcd-data' }, { etcd: [BITNAMI.dataDir], keelson: ['/etcd-data'] }, '/etcd-data'],
  [{ 'data-dir': '/etcd-data' }, { etcd: [BITNAMI.dataDir] }, /has no data, but \/bitnami\/etcd\/data has/],
];

test('the image finds the data where any of the images has left it, and creates a new store on a volume', async () => {
  for (const [settings, container, expected] of DIRECTORIES)
    if (expected instanceof RegExp) await assert.rejects(locate(settings, container), expected);
    else assert.equal(await locate(settings, container), expected, JSON.stringify([settings, container]));
});

test('a store in a usual place of any volume is used or named, whatever the settings are', async () => {
  const volumes = ['/var/lib/etcd', '/etcd', '/etcd_data', '/var/etcd', '/m1.etcd', ...BITNAMI.volumes];
  const named = ['/other', 'other', '/etcd'].flatMap((path) => [{ 'data-dir': path }, { ETCD_DATA_DIR: path }]);
  for (const volume of volumes)
    for (const store of ['', '/data', '/default.etcd', '/m1.etcd'].map((folder) => `${volume}${folder}`))
      for (const settings of [{}, { 'data-dir': `${store}/deeper` }, ...named])
        for (const writer of ['etcd', 'keelson']) {
          const outcome = await locate(settings, { volumes: [volume], [writer]: [store] }).catch(String);
          const isSibling = outcome === '/var/lib/etcd/other' && store.startsWith('/var/lib/etcd/');
          const isSafe = outcome === store || outcome.includes(`but ${store} has`) || isSibling;
          assert.ok(isSafe, JSON.stringify({ volume, store, settings, writer, outcome }));
        }
});

test("a configuration file that Bitnami's scripts do not read causes a warning", () => {
  for (const path of BITNAMI.unreadFiles) {
    const { settings, notices } = load({}, {}, { [path]: 'name: a' });
    assert.equal(settings.has('name'), false);
    assert.equal(notices.find(({ level }) => level === 'warn')?.fields['path'], path);
  }
});

test("the health check takes the member's port, certificate and password", () => {
  const variables = {
    ETCD_LISTEN_CLIENT_URLS: 'https://0.0.0.0:2479',
    ETCD_CERT_FILE: '/a.crt',
    ETCD_KEY_FILE: '/a.key',
    ETCD_TRUSTED_CA_FILE: '/ca.crt',
    ETCD_ROOT_PASSWORD_FILE: '/password',
    ETCD_EXTRA_AUTH_FLAGS: '--cacert /b.crt',
  };
  const { flags, extra } = findOwnMember({ ...IMAGE, ...variables }, filesOf({ '/password': 'sesame\n' }));
  assert.deepEqual([...flags.values()], ['127.0.0.1:2479', 'true', '/a.crt', '/a.key', 'root:sesame']);
  assert.deepEqual(extra, ['--cacert', '/b.crt']);
  const advertised = { ...IMAGE, ...variables, ETCD_ADVERTISE_CLIENT_URLS: 'https://etcd:2479' };
  assert.equal(findOwnMember(advertised, filesOf({ '/password': 'a' })).flags.get('endpoints'), 'https://etcd:2479');
});

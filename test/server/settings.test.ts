import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { encryptionSettings } from '../../config/apiserver/encryption-options.ts';
import { Settings } from '../../config/settings.ts';
import { createPki } from '../../pki/store.ts';
import { checkReloads } from '../../server/apiserver/encryption.ts';
import { nodeHost } from '../../server/host/node.ts';
import { captureOverrides, initialSettings, trySettings } from '../../server/master/settings/convert.ts';
import { findHarm } from '../../server/master/settings/harm.ts';
import { LocalSettings } from '../../server/master/settings/local.ts';
import { defaultShared } from '../../server/master/state/derived-settings.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { withRelease } from '../../server/master/state/settings/release.ts';
import { applyChanges, type ClusterSettings, type Values } from '../../server/master/state/settings/values.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const FILE = 'encryption-provider-config';
const ISSUER = 'https://kubernetes.default.svc.cluster.local';
const initial = initialSettings(defaultShared());
const clusterWith = (values: Values): ClusterSettings => ({
  ...initial,
  version: 1,
  values: { ...initial.values, ...values },
});

/** Each letter is a key, named by its lower case. `-` is the provider `identity`. */
function configOf(letters: string, resource = 'secrets'): string {
  const providers = [...letters].map((letter) =>
    letter === '-'
      ? { identity: {} }
      : { aescbc: { keys: [{ name: letter.toLowerCase(), secret: btoa(letter.repeat(32)) }] } },
  );
  return JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: [resource], providers }],
  });
}
const keys = (letters: string, resource?: string): Values => ({ [FILE]: [{ content: configOf(letters, resource) }] });

test('only differences that damage data or lock clients out are harmful', () => {
  const rows: readonly (readonly [cluster: Values, own: Values, harmful?: string])[] = [
    [{}, { 'enable-admission-plugins': 'AlwaysPullImages', 'service-node-port-range': '20000-32767' }],
    [{}, { 'anonymous-auth': 'false' }],
    [{}, { 'etcd-prefix': '/registry/' }],
    [{}, { 'etcd-prefix': '/other' }, 'etcd-prefix'],
    [{}, { 'etcd-servers-overrides': '/events#https://a:1' }],
    [{}, { 'etcd-servers-overrides': '/pods#https://a:1' }, 'etcd-servers-overrides'],
    [{}, { 'service-cluster-ip-range': '10.96.0.0/12,fd00::/112' }],
    [{}, { 'service-cluster-ip-range': '10.96.0.0/24' }, 'service-cluster-ip-range'],
    [{}, { 'service-account-issuer': `https://new,${ISSUER}` }],
    [{}, { 'service-account-issuer': 'https://new' }, 'service-account-issuer'],
    [{}, { 'api-audiences': 'other' }, 'api-audiences'],
    [{}, keys('-a')],
    [{}, keys('a-'), FILE],
    [keys('a'), keys('ab')],
    [keys('ab'), keys('ba')],
    [keys('a'), keys('ba'), FILE],
    [keys('a'), keys('A'), FILE],
    [keys('a'), keys('a', '*.*'), FILE],
    [keys('a'), {}, FILE],
  ];
  for (const [cluster, own, harmful] of rows)
    assert.equal(findHarm(clusterWith(cluster), clusterWith(own).values)?.name, harmful, JSON.stringify(own));
  assert.equal(findHarm(clusterWith({}), clusterWith(keys('a-')).values, { isAlone: true }), undefined);
});

test('masters agree whatever the order of their plugins, and whether or not they name a default', () => {
  const valuesOf = (flags: Record<string, string>): Values =>
    applyChanges({}, captureOverrides(Settings.of('master', flags)).values);
  assert.deepEqual(
    valuesOf({ 'enable-admission-plugins': 'A,B', 'anonymous-auth': 'true' }),
    valuesOf({ 'enable-admission-plugins': 'B,A,B' }),
  );
  assert.deepEqual(valuesOf({ 'feature-gates': 'B=true,A=true,B=false' }), { 'feature-gates': 'A=true,B=false' });
});

test('the API, the controllers and the trust in kubelets are the same on a master that has no flags', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const [first, second] = [machineAt(nodeHost, join(folder.path, 'm1')), machineAt(nodeHost, join(folder.path, 'm2'))];
  for (const { pki, record } of [first, second]) {
    await mkdir(pki, { recursive: true });
    await writeFile(record, '{}');
    await writeFile(join(pki, 'ca.crt'), createPki().ca.certificatePem);
  }
  const flags = {
    'feature-gates': 'InitialCorruptCheck=true,WatchList=false',
    'runtime-config': 'batch/v1=false',
    controllers: '*',
    'simulated-nodes': '3',
  } as const;
  const given = { ...flags, 'kubelet-certificate-authority': join(first.pki, 'ca.crt') };
  const copy = clusterWith(applyChanges({}, captureOverrides(Settings.of('master', given)).values));
  const settings = await new LocalSettings(Settings.of('master'), { machine: second, copy }).resolve(copy);
  for (const [name, text] of Object.entries(flags)) assert.equal(settings.textOf(name as keyof typeof flags), text);
  assert.equal(settings.get('kubelet-certificate-authority'), join(second.pki, 'ca.crt'));
});

test('retired names work in stored settings, and are rejected as flags', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const machine = machineAt(nodeHost, folder.path);
  const ROWS = [
    ['controllers', '*,-namespace-furniture', '*,-namespace-defaults', /"-namespace-furniture" is not known/],
    ['feature-gates', 'CPUCFSQuotaPeriod=true,CSIVolumeHealth=true', 'CSIVolumeHealth=true', /unrecognized/],
    ['feature-gates', 'InOrderInformers=false', '', /has locked this gate/],
    ['feature-gates', 'kube:UserNamespacesPodSecurityStandards=false', '', /does not have this gate/],
  ] as const;
  for (const [name, stored, expected, rejection] of ROWS) {
    const cluster = clusterWith(withRelease({ [name]: stored }, '1.36'));
    const resolve = (flags = {}): Promise<string> =>
      trySettings(cluster, { machine, given: Settings.of('master', flags), read: (all) => all.textOf(name) });
    assert.equal(await resolve(), expected);
    await assert.rejects(resolve({ [name]: stored }), rejection);
  }
});

test('a file reaches another machine with the files that it names', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const origin = join(folder.path, 'origin');
  await mkdir(origin);
  const admission =
    'apiVersion: apiserver.config.k8s.io/v1\r\nkind: AdmissionConfiguration\r\nplugins: [{name: PodSecurity, path: pods.yaml}]';
  const pods =
    'apiVersion: pod-security.admission.config.k8s.io/v1\nkind: PodSecurityConfiguration\ndefaults: {enforce: restricted}';
  await writeFile(join(origin, 'admission.yaml'), `\ufeff${admission}`, 'utf16le');
  await writeFile(join(origin, 'pods.yaml'), pods);
  const { values } = captureOverrides(
    Settings.of('master', { 'admission-control-config-file': join(origin, 'admission.yaml') }),
  );
  await rm(origin, { recursive: true });
  const copy = clusterWith(applyChanges({}, values));
  const settings = await new LocalSettings(Settings.of('master'), {
    machine: machineAt(nodeHost, join(folder.path, 'a "$&')),
    copy,
  }).resolve(copy);
  const { plugins } = JSON.parse(await readFile(settings.get('admission-control-config-file'), 'utf8'));
  assert.equal(await readFile(plugins[0].path, 'utf8'), pods);
});

test('reloaded keys reach the API server only if the other masters can read what they encrypt', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const path = join(folder.path, 'keys.yaml');
  await writeFile(path, configOf('a'));
  const copy = clusterWith(keys('a'));
  const given = Settings.of('master', { [FILE]: path, [`${FILE}-automatic-reload`]: 'true' });
  const local = new LocalSettings(given, { machine: machineAt(nodeHost, folder.path), copy });
  const used = (await local.resolve(copy)).get(FILE);
  await writeFile(path, configOf('ba'));
  await assert.rejects(local.reloadFiles(copy, { isAlone: false }), /first add that key in second place/);
  assert.equal(await readFile(used, 'utf8'), configOf('a'));
  await writeFile(path, configOf('ab'));
  await local.reloadFiles(copy, { isAlone: false });
  assert.equal(await readFile(used, 'utf8'), configOf('ab'));
});

test("an API server reloads its keys only as the master's settings have them", async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const local = new LocalSettings(Settings.of('master'), {
    machine: machineAt(nodeHost, folder.path),
    copy: clusterWith(keys('a')),
  });
  const settings = await local.resolve(local.copy);
  const { read } = checkReloads(encryptionSettings(settings).encryption ?? assert.fail(), () =>
    local.digestEncryption(),
  );
  assert.equal(read().digest, local.digestEncryption());
  await writeFile(settings.get(FILE), configOf('b'));
  assert.throws(read, /not those of the cluster's settings/);
  await local.resolve(clusterWith(keys('ab')));
  assert.equal(read().digest, local.digestEncryption());
});

test('a repair during a change leaves the new keys on disk', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const copy = clusterWith(keys('a'));
  const local = new LocalSettings(Settings.of('master'), { machine: machineAt(nodeHost, folder.path), copy });
  const used = (await local.resolve(copy)).get(FILE);
  await rm(used);
  await Promise.all([local.resolve(clusterWith(keys('ab'))), local.repairFiles()]);
  assert.equal(await readFile(used, 'utf8'), configOf('ab'));
});

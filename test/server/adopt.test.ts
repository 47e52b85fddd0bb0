import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, beforeEach, test } from 'node:test';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { StoreError } from '../../base/store-error.ts';
import { Settings } from '../../config/settings.ts';
import { DECLARED_SETTINGS } from '../../config/table/declared.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { createPki, servingCertificate } from '../../pki/store.ts';
import { EMPTY_TXN_REQUEST } from '../../proto/gen/etcd.ts';
import { Findings } from '../../server/kubeadm/findings.ts';
import { ruleOf } from '../../server/kubeadm/flag-table.ts';
import { ASIDE, COMPONENTS, moveManifests } from '../../server/kubeadm/manifests.ts';
import { checkAddress } from '../../server/master/adopt/address.ts';
import { checkAdoption } from '../../server/master/adopt/check.ts';
import { probeRequestBytes } from '../../server/master/adopt/etcd-limits.ts';
import { clusterValuesOf, readKubeadm } from '../../server/master/adopt/kubeadm.ts';
import { checkVersion } from '../../server/master/adopt/release.ts';
import { assertNoIdentity } from '../../server/master/adopt/steps.ts';
import { put } from '../../server/master/state/store.ts';
import { ManualClock } from '../apiserver/kit/manual-clock.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { HARDENED_API_SERVER, HARDENED_FILES, INSTALLERS } from './adopt-installers.ts';

const folder = await temporaryFolder();
after(() => folder.remove());
const pki = createPki();
const FLAGS =
  '--advertise-address=192.0.2.1 --authorization-mode=Node,RBAC --client-ca-file=/certs/ca.crt --tls-cert-file=/certs/apiserver.crt --service-account-key-file=/certs/sa.key --service-account-signing-key-file=/certs/sa.key';

function write(file: string, content: string | Buffer): void {
  mkdirSync(dirname(join(folder.path, file)), { recursive: true });
  writeFileSync(join(folder.path, file), content);
}

/** Further parts of a Pod. `mounts` has paths on the machine by those in the container. */
interface Parts {
  readonly version?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
  readonly mounts?: Readonly<Record<string, string>>;
  readonly spec?: object;
}

function manifest(name: string, flags: string, parts: Parts = {}): string {
  const { version = 'v1.36.1', spec } = parts;
  const env = Object.entries(parts.env ?? {}).map(([variable, value]) => ({ name: variable, value }));
  const mounts = Object.entries({ '/certs': '/etc/kubernetes/pki', ...parts.mounts });
  const volumeMounts = mounts.map(([mountPath]) => ({ name: mountPath, mountPath }));
  const containers = [
    { command: [name, ...flags.trim().split(/\s+/)], image: `host:5000/${name}:${version}`, env, volumeMounts },
  ];
  const volumes = mounts.map(([mountPath, path]) => ({ name: mountPath, hostPath: { path } }));
  return JSON.stringify({ metadata: { name }, spec: { containers, volumes, ...spec } }, undefined, 2);
}

const place = (name: string, flags: string, parts?: Parts): void =>
  write(`manifests/${name}.yaml`, manifest(name, flags, parts));
const placeApiServer = (flags = '', version?: string): void =>
  place('kube-apiserver', `${FLAGS} ${flags}`, { version });

const placeManager = (flags: string): void => place('kube-controller-manager', flags);

function placeScheduler(configuration: string): void {
  write('pki/scheduler.yaml', configuration);
  place('kube-scheduler', '--config=/certs/scheduler.yaml');
}

function read(named?: Release, accepted?: readonly string[]) {
  const findings = new Findings(accepted);
  const kubeadm = readKubeadm(folder.path, findings, named);
  checkVersion(kubeadm, findings);
  const names = findings.all.flatMap(({ name }) => name ?? []);
  return {
    ...kubeadm,
    names,
    findings: findings.all.map(({ severity, message }) => `${severity}: ${message}`).join('\n'),
  };
}

beforeEach(() => {
  rmSync(folder.path, { recursive: true });
  write('pki/ca.crt', pki.ca.certificatePem);
  write('pki/ca.key', pki.ca.keyPem);
  write('pki/sa.key', pki.serviceAccountKeyPem);
  write('pki/apiserver.crt', servingCertificate(pki, ['api.example']).certificatePem);
  placeApiServer();
});

test("the manifests become a master's settings, also once they are set aside", async () => {
  const flags = `${FLAGS} --audit-log-path /certs/audit.log --api_audiences=a --api-audiences=b --allow-privileged`;
  write('manifests/kube-apiserver.yaml', Buffer.from(`\ufeff${manifest('kube-apiserver', flags)}`, 'utf16le'));
  place('etcd', '--name=m1 --initial-advertise-peer-urls=https://192.0.2.1:2380 --quota-backend-bytes=8000000000');
  place('kube-controller-manager', '--cluster-cidr=10.244.0.0/16 --node-monitor-grace-period=20s --leader-elect');
  write('pki/profiles.yaml', 'profiles: [{schedulerName: packing}]');
  place('kube-scheduler', '--config=/certs/profiles.yaml');
  await moveManifests(folder.path, COMPONENTS, ASIDE);
  const { settings, kept, etcdPeer, findings } = read();
  const { 'tls-san': names = '', ...others } = settings;
  assert.match(names, /,api\.example$/);
  assert.deepEqual(others, {
    'advertise-address': '192.0.2.1',
    'allocate-node-cidrs': 'false',
    'allow-privileged': 'true',
    'api-audiences': 'a,b',
    'audit-log-path': join(folder.path, 'pki/audit.log'),
    'authorization-mode': 'Node,RBAC',
    'cluster-cidr': '10.244.0.0/16',
    controllers: '*,workloads,-bootstrapsigner,-tokencleaner',
    'disable-admission-plugins': ',NodeRestriction',
    'emulated-version': '1.36',
    'enable-bootstrap-token-auth': 'false',
    'kubelet-preferred-address-types': 'Hostname,InternalDNS,InternalIP,ExternalDNS,ExternalIP',
    'node-monitor-grace-period': '20s',
    'quota-backend-bytes': '8000000000',
    'service-cluster-ip-range': '10.0.0.0/24',
  });
  assert.deepEqual([kept, etcdPeer], [['kube-scheduler'], 'm1=https://192.0.2.1:2380']);
  assert.match(findings, /^difference: keeps running in place of Keelson's own. config.profiles: [^;]*$/);
});

test("the store trusts etcd's CA only if that signs for etcd's clients, and for nobody else", () => {
  const etcd = createPki();
  const bundle = `${etcd.ca.certificatePem}${pki.ca.certificatePem}`;
  for (const [name, ca, client, isTrusted] of [
    ['its own CA', etcd.ca, etcd.admin, true],
    ["a serving certificate from the cluster's CA", pki.ca, etcd.admin, false],
    ["all certificates from the cluster's CA", pki.ca, pki.admin, false],
    ["a bundle with the cluster's CA", { ...etcd.ca, certificatePem: bundle }, etcd.admin, false],
    ['a serving certificate from a third CA', createPki().ca, etcd.admin, false],
  ] as const) {
    write('pki/etcd.crt', ca.certificatePem);
    write('pki/etcd.key', ca.keyPem);
    write('pki/client.crt', client.certificatePem);
    placeApiServer('--etcd-cafile=/certs/etcd.crt --etcd-certfile=/certs/client.crt');
    assert.equal(read().pki?.authorities['store-ca.crt'], isTrusted ? ca.certificatePem : undefined, name);
  }
});

const CASES: readonly (readonly [name: string, change: () => void, findings: RegExp])[] = [
  ['an unknown flag', () => placeApiServer('--init'), /^blocker: Keelson does not know it$/],
  ['no harmless flag', () => placeApiServer('--profiling=false --enable-logs-handler=False'), /^$/],
  ['a missing feature', () => placeApiServer('--egress-selector-config-file=/a'), /^blocker: .* is not supported/],
  ['a missing file', () => placeApiServer('--token-auth-file=/certs/t'), /^blocker: .*cannot read .*pki\/t/],
  ['a watched file', () => placeApiServer('--authentication-config=/a'), /^difference: .*no longer watched/],
  ['a second etcd', () => placeApiServer('--etcd-servers-overrides=/events#https://a:1'), /^blocker: .*only one etcd/],
  ['a scheduler without a lease', () => place('kube-scheduler', '--leader-elect=false'), /^blocker: .*it must hold/],
  ['a lease in a file', () => placeScheduler('leaderElection: {resourceName: other}'), /^blocker: .*usual lease$/],
  ['a damaged file of the scheduler', () => placeScheduler('{'), /^blocker: --config: .* is not YAML/],
  ['an unknown key of the scheduler', () => placeScheduler('novel: 1'), /keeps running.* config.novel: .* not know/],
  ['an unknown flag of the manager', () => placeManager('--novel'), /keeps running.* --novel: .* not know/],
  [
    'a controller that Keelson lacks',
    () => placeManager('--controllers=*,selinux-warning-controller'),
    /keeps running/,
  ],
  ['a list of controllers', () => placeManager('--controllers=job'), /keeps running/],
  ['a gate of the manager alone', () => placeManager('--feature-gates=StorageCapacityScoring=true'), /keeps running/],
  ['another signer', () => placeManager('--cluster-signing-cert-file=/certs/apiserver.crt'), /not the cluster's CA$/],
  ['a variable in a flag', () => placeApiServer('--external-hostname=$(POD_IP)'), /^blocker: .*refers to a variable/],
  ['an old release', () => placeApiServer('', 'v1.32.9'), /^blocker: this is 1\.32/],
  ['a newer release', () => placeApiServer('', 'v1.99.0'), /^blocker: this is 1\.99/],
  ['an unknown release', () => placeApiServer('', 'latest'), /^difference: .*names no release/],
  ['an external CA', () => rmSync(join(folder.path, 'pki/ca.key')), /^blocker: masters issue their own/],
  ['a wrong key', () => write('pki/ca.key', pki.admin.keyPem), /^blocker: .*is not the certificate's/],
  ['a backup of a manifest', () => write('manifests/etcd.yaml~', manifest('etcd', '')), /^blocker: .*this copy/],
];
for (const [name, change, findings] of CASES)
  test(`the check reports ${name}`, () => {
    change();
    assert.match(read().findings, findings);
  });

test('what is lost or unknown blocks until it is accepted by its name', () => {
  const flags = `${FLAGS} --novel --tracing-config-file=/a --feature-gates=Novel=true,KMSv1=true,TopologyAwareHints=true,WatchList=false
    --runtime-config=coordination.k8s.io/v1beta1=true,batch/v1beta1,api/alpha=false,api/beta=true,apps/v1=true`;
  const env = { GOMAXPROCS: '2', GODEBUG: 'fips140=on', HTTPS_PROXY: 'http://user:secret@proxy.invalid' };
  place('kube-apiserver', flags, { env, spec: { hostAliases: [{ ip: '192.0.2.9' }], initContainers: [] } });
  place('etcd', '--experimental-enable-distributed-tracing', { env: { ETCD_WAL_DIR: '/wal', ETCD_NOVEL: '1' } });
  const { names, findings, settings } = read();
  const ofApiServer =
    '--novel --tracing-config-file GODEBUG HTTPS_PROXY spec.hostAliases Novel=true KMSv1=true coordination.k8s.io/v1beta1 api/beta';
  assert.deepEqual(names, [
    ...ofApiServer.split(' ').map((name) => `kube-apiserver/${name}`),
    ...['etcd/--enable-distributed-tracing', 'etcd/--wal-dir', 'etcd/ETCD_NOVEL'],
  ]);
  assert.doesNotMatch(findings, /^difference|secret/m);
  assert.doesNotMatch(read(undefined, names).findings, /^blocker/m);
  assert.equal(settings['feature-gates'], 'WatchList=false');
});

test("etcd's variables count as flags, and its file replaces both", () => {
  const env = { ETCD_MAX_TXN_OPS: '500', ETCD_CLIENT_CRL_FILE: '/certs/crl', ETCD_NAME: 'm1', LIMIT: '9000000' };
  place('etcd', '--max-request-bytes=$(LIMIT)', { env });
  const limits = ({ settings }: ReturnType<typeof read>) => [
    settings['max-txn-ops'],
    settings['max-request-bytes'],
    settings['client-crl-file'],
  ];
  assert.deepEqual(limits(read()), ['500', '9000000', join(folder.path, 'pki/crl')]);
  write('pki/etcd.yaml', 'name: m2\nmax-txn-ops: 700\nnovel: 1\nclient-transport-security: {client-cert-auth: false}');
  place('etcd', '--config-file=/certs/etcd.yaml --max-request-bytes=9000000', { env: { ETCD_NAME: 'm1' } });
  assert.deepEqual(limits(read()), ['700', undefined, undefined]);
  assert.deepEqual(read().names, ['etcd/--novel', 'etcd/--client-cert-auth']);
  assert.match(read().etcdPeer ?? '', /^m2=/);
});

test('every flag of etcd 3.5 to 3.7 has a fate', () => {
  const isOwn = (name: string): boolean =>
    name in DECLARED_SETTINGS || /^(?:backup-|takeover-|grpc-transport|busy-poll|value-cache)/.test(name);
  const unknown = Object.entries(MEMBER_SETTINGS).filter(
    ([name, row]) => !isOwn(name) && !('renamed' in row) && !ruleOf('etcd', name),
  );
  assert.deepEqual(
    unknown.map(([name]) => name),
    [],
  );
});

for (const [installer, { manager, scheduler, schedulerFile = '', etcd = '--name=m1', settings = {} }] of Object.entries(
  INSTALLERS,
))
  test(`Keelson's controllers and scheduler replace those of ${installer}`, () => {
    write('pki/signer.crt', pki.ca.certificatePem);
    write('pki/scheduler.yaml', schedulerFile);
    placeManager(manager);
    place('kube-scheduler', scheduler);
    place('etcd', etcd);
    const kubeadm = read();
    assert.deepEqual(kubeadm.kept, [], kubeadm.findings);
    assert.doesNotMatch(kubeadm.findings, /^blocker/m);
    assert.deepEqual(kubeadm.settings, { ...kubeadm.settings, ...settings });
  });

test("a scheduler's scoring strategy becomes a setting of the cluster", (t) => {
  const plugin = '{name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated}}}';
  write('pki/packing.yaml', `{clientConnection: {qps: 99}, profiles: [{pluginConfig: [${plugin}]}]}`);
  place('kube-scheduler', '--config=/certs/packing.yaml');
  const kubeadm = read();
  t.after(kubeadm.removeCopies);
  assert.deepEqual(kubeadm.kept, []);
  assert.doesNotMatch(kubeadm.findings, /^blocker/m);
  assert.match(JSON.stringify(clusterValuesOf(kubeadm)['scheduler-config-file']), /MostAllocated/);
});

test("the files and sockets that Kubespray's hardened files name are found through the mounts", () => {
  for (const [name, text] of Object.entries(HARDENED_FILES)) write(name, text);
  const mounts = { '/etc/kubernetes': '/etc/kubernetes/admission-controls', '/kms': '/run/kms' };
  place('kube-apiserver', `${FLAGS} ${HARDENED_API_SERVER}`, { mounts });
  const kubeadm = read();
  try {
    assert.equal(kubeadm.findings, '');
    const values = JSON.stringify(clusterValuesOf(kubeadm));
    for (const part of ['enforce: restricted', 'cacheSize: 2000', 'unix:///run/kms/socket'])
      assert.ok(values.includes(part), part);
    assert.equal(kubeadm.settings['audit-policy-file'], join(folder.path, 'pki/audit.yaml'));
  } finally {
    kubeadm.removeCopies();
  }
  assert.ok(!existsSync(kubeadm.settings['encryption-provider-config'] ?? '.'));
  for (const [name, text] of Object.entries(HARDENED_FILES))
    assert.equal(readFileSync(join(folder.path, name), 'utf8'), text);
});

test("an unknown key in one of kube-apiserver's files blocks", () => {
  for (const [flag, kind] of [
    ['admission-control-config-file', 'Admission'],
    ['authentication-config', 'Authentication'],
    ['authorization-config', 'Authorization'],
    ['encryption-provider-config', 'Encryption'],
  ]) {
    write('pki/file.yaml', `{apiVersion: apiserver.config.k8s.io/v1, kind: ${kind}Configuration, novel: true}`);
    const flags = flag === 'authorization-config' ? FLAGS.replace('--authorization-mode=Node,RBAC', '') : FLAGS;
    place('kube-apiserver', `${flags} --${flag}=/certs/file.yaml`);
    assert.match(read().findings, /^blocker: .*novel/m, flag);
  }
});

test('an advertised address that the machine lacks blocks, unless the store has listeners of its own', async () => {
  placeApiServer('--advertise-address=203.0.113.77');
  const urls = { 'listen-client-urls': 'https://127.0.0.1:1', 'listen-peer-urls': 'https://127.0.0.1:2' };
  for (const [given, count] of [
    [{}, 1],
    [{ 'advertise-address': '127.0.0.1' }, 0],
    [urls, 0],
  ] as const) {
    const findings = new Findings();
    await checkAddress(readKubeadm(folder.path, new Findings()), Settings.of('master', given), findings);
    assert.equal(findings.blockers.length, count);
  }
});

test('the switch waits for a kube-apiserver that renews its Lease, but not for one that has stopped', async () => {
  const io = { kv: new MemoryKv(), clock: new ManualClock(0), print: () => undefined };
  const renew = (name: string) =>
    io.kv.txn({ ...EMPTY_TXN_REQUEST, success: [put(`/registry/leases/kube-system/${name}`, '')] });
  const outcomeOf = async (renewed: string): Promise<string> => {
    const outcome = assertNoIdentity(io, '/registry').then(() => 'none', String);
    await io.clock.advance(10_500);
    await renew(renewed);
    await io.clock.advance(6_000);
    return outcome;
  };
  const identity = `apiserver-${'a'.repeat(26)}`;
  await renew(identity);
  assert.match(await outcomeOf(identity), /a kube-apiserver is not adopted yet/);
  assert.equal(await outcomeOf('apiserver-operator'), 'none');
});

test('an adopted cluster gets the release that the user names, or else keeps its own', () => {
  for (const [version, flags, named, release, findings] of [
    ['v1.34.3', '', undefined, '1.34', /^$/],
    ['v1.34.3', '', '1.36', '1.36', /^difference: .* from 1\.34 to 1\.36; .* or add --emulated-version=1\.34$/],
    ['v1.33.4', '', undefined, '1.34', /^difference: .* from 1\.33 to 1\.34; .* go back$/],
    ['v1.37.1', '', undefined, '1.37', /^$/],
    ['v1.37.1', '', '1.36', '1.36', /^blocker: this is 1\.37, but --emulated-version is 1\.36$/],
    ['v1.37.1', '--emulated-version=kube=1.35', undefined, '1.35', /^$/],
  ] as const) {
    placeApiServer(flags, version);
    const kubeadm = read(named);
    assert.deepEqual([kubeadm.release, kubeadm.settings['emulated-version']], [release, release]);
    assert.match(kubeadm.findings, findings);
  }
});

test('the check recognizes a master that is adopted already', async () => {
  place('kube-scheduler', '--leader-elect');
  await moveManifests(folder.path, COMPONENTS, ASIDE);
  assert.match((await checkAdoption(folder.path)).findings.blockers[0]?.message ?? '', /adopted already/);
});

test('the check says that the kube-apiserver is replaced while etcd is still the store', async () => {
  await moveManifests(folder.path, ['kube-apiserver'], ASIDE);
  const [first] = (await checkAdoption(folder.path)).findings.all;
  assert.match(`${first?.severity}: ${first?.message}`, /^difference: Keelson has replaced .* kube-apiserver already/);
});

test('the probe of a limit is repeated after a failure, but not for ever', async () => {
  const probe = (failures: number): Promise<number | undefined> => {
    let calls = 0;
    const answer = new StoreError('REQUEST_TOO_LARGE', 'grpc: received message larger than max (34603015 vs. 2097152)');
    return probeRequestBytes({ range: () => Promise.reject(calls++ < failures ? new StoreError('TIMEOUT') : answer) });
  };
  assert.deepEqual([await probe(2), await probe(3)], [1_572_864, undefined]);
});

test('the folder of the manifests is not taken for a lack of permissions', async () => {
  await assert.rejects(checkAdoption(join(folder.path, 'manifests')), /not its folder manifests/);
});

test('a damaged manifest is a usage error', () => {
  for (const text of ['', '{', 'spec: {containers: 3}', 'spec: {containers: [{command: [sh, -c, etcd]}]}']) {
    write('manifests/etcd.yaml', text);
    assert.throws(read, /etcd\.yaml is not the manifest of a Pod/);
  }
});

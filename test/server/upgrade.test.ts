import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { withoutFeatures } from '../../apiserver/api/gates/switch-off.ts';
import { KINDS } from '../../apiserver/api/kinds.ts';
import { bytesForStore, decodeUnconverted } from '../../apiserver/registry/stored-form.ts';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import type { JsonObject } from '../../apiserver/scheme/json.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { utf8Text } from '../../base/bytes.ts';
import { memberOptions } from '../../config/member/options.ts';
import { Settings } from '../../config/settings.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { nodeHost } from '../../server/host/node.ts';
import { combine } from '../../server/master/recovery/evidence.ts';
import { findSettings } from '../../server/master/recovery/settings.ts';
import { changeSettings, readSettled } from '../../server/master/settings/change.ts';
import { initialSettings, trySettings } from '../../server/master/settings/convert.ts';
import { problemsOf } from '../../server/master/settings/report.ts';
import { SettingsReconciler } from '../../server/master/settings/settings-reconciler.ts';
import { bootstrapSettings } from '../../server/master/settings/start-check.ts';
import { changeRelease, type Upgrade } from '../../server/master/settings/upgrade/change.ts';
import { readState } from '../../server/master/state/cluster.ts';
import { defaultShared } from '../../server/master/state/derived-settings.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { writeVersions } from '../../server/master/state/settings/record.ts';
import { releaseIn, releaseStateOf, withRelease } from '../../server/master/state/settings/release.ts';
import type { ClusterSettings, Values } from '../../server/master/state/settings/values.ts';
import { runMember } from '../../server/member/run.ts';
import { createLogger } from '../../server/process/log.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const logger = createLogger({ level: 'fatal', format: 'json', outputs: ['stderr'] }, {});
const sealKey = randomBytes(32).toString('hex');
const SERVED = withoutFeatures(KINDS, featuresOf('1.37'));
const overrides = { values: {}, sources: {} };

function settingsOf(release: Release, values: Values = {}): ClusterSettings {
  const initial = initialSettings(defaultShared());
  return { ...initial, version: 1, values: withRelease({ ...initial.values, ...values }, release) };
}

/** Starts the store and the reconciler of one master. It follows whenever the command waits. */
async function startMaster(t: TestContext, current: ClusterSettings) {
  const folder = await temporaryFolder();
  const [clientUrl = '', peerUrl = ''] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const urls = { 'listen-client-urls': clientUrl, 'advertise-client-urls': clientUrl, 'listen-peer-urls': peerUrl };
  const flags = { name: 'm1', 'data-dir': folder.path, 'unsafe-no-fsync': 'true', ...urls };
  const member = await runMember(memberOptions(Settings.of('member', flags)), logger);
  t.after(() => member.close().finally(folder.remove));
  await member.ready;
  const { kv } = member;
  const hooks = { onRestart: async (): Promise<void> => {}, publish: async (): Promise<void> => {} };
  const served: Release[] = [];
  const apply = ({ values }: ClusterSettings): Promise<void> => {
    served.push(releaseIn(values));
    return hooks.onRestart();
  };
  const host = { kv, clock: nodeClock, logger, name: 'm1', peerUrl, apply, keep: async () => {} };
  const reconciler = new SettingsReconciler(
    { ...host, sealKey: () => sealKey, overrides: () => overrides, isProven: () => true },
    { copy: current, running: current },
  );
  await writeVersions(kv, { current }, { seen: await readState(kv), sealKey });
  await reconciler.reconcile();
  const after = (_delayMs: number, fire: () => void): (() => void) => {
    void reconciler.reconcile().then(fire);
    return () => {};
  };
  const machine = machineAt(nodeHost, folder.path);
  const io = {
    kv,
    machine,
    clock: { ...nodeClock, after },
    print: () => {},
    connect: () => kv,
    sealKey: () => sealKey,
    publish: () => hooks.publish(),
    responds: async () => true,
    askServers: async () => new Map(),
  };
  const upgrade = (to: Release, isDryRun = false): Promise<Upgrade> => changeRelease(io, to, { isDryRun });
  const put = async (kind: string, name: string, content: JsonObject): Promise<string> => {
    const definition =
      SERVED.find((one) => one.kind === kind && one.version === one.storageVersion) ?? assert.fail(kind);
    const apiVersion = `${definition.group}/${definition.version}`.replace(/^\//, '');
    const text = `${JSON.stringify({ apiVersion, kind, metadata: { name }, ...content })}\n`;
    const value = bytesForStore(definition, decodeUnconverted(definition, Buffer.from(text)).object);
    const key = `/registry/${definition.storagePath}/${definition.scope === 'Namespaced' ? 'default/' : ''}${name}`;
    await kv.put({ ...EMPTY_PUT_REQUEST, key, value });
    return key;
  };
  const get = async (key: string): Promise<string> =>
    (await kv.range({ ...EMPTY_RANGE_REQUEST, key })).kvs.map((row) => utf8Text(decodeKeyValue(row).value)).join();
  return { io, kv, machine, hooks, served, upgrade, put, get };
}

async function readSettingsStatus(kv: KvClient) {
  const state = await readState(kv);
  return { kubernetes: releaseStateOf(state.record), settingsProblems: problemsOf(state) };
}

const linesOf = ({ outcome, findings }: Upgrade): readonly string[] => [
  outcome,
  ...findings.map(({ severity, subject, message }) => `${severity}: ${subject}: ${message}`).sort(),
];
const statefulSet = (rollingUpdate: JsonObject): JsonObject => ({
  spec: { updateStrategy: { type: 'RollingUpdate', rollingUpdate } },
});
const node = (kubeletVersion: string, more: JsonObject = {}): JsonObject => ({
  status: { nodeInfo: { kubeletVersion, ...more } },
});
const MAX_UNAVAILABLE = 'spec.updateStrategy.rollingUpdate.maxUnavailable';

test('the check lists every rejected gate and every kubelet that the step would strand', async (t) => {
  const gates = 'GangScheduling=false,NodeDeclaredFeatures=false,RestartAllContainersOnContainerExits=false';
  const { upgrade, put, served } = await startMaster(t, settingsOf('1.36', { 'feature-gates': gates }));
  for (const version of ['v1.33.9', 'v1.34.0', 'v1.38.0', 'v1.33.0+keelson']) await put('Node', version, node(version));
  assert.deepEqual(linesOf(await upgrade('1.37')), [
    'blocked',
    'blocker: nodes v1.33.9: its kubelet is 1.33; upgrade it to 1.34 or later',
    'blocker: settings: invalid value "GangScheduling=false" for --feature-gates: Kubernetes 1.37 does not have this gate; it exists in 1.35, 1.36',
    'blocker: settings: invalid value "NodeDeclaredFeatures=false" for --feature-gates: Kubernetes 1.37 has locked this gate to true',
  ]);
  const far = linesOf(await upgrade('1.34', true));
  assert.ok(far.includes('blocker: release: it changes by one at a time; go to 1.35 first'), far.join('\n'));
  assert.ok(far.includes('blocker: nodes v1.38.0: its kubelet is 1.38, and must not be newer than 1.34'));
  assert.deepEqual([(await upgrade('1.36')).outcome, served], ['unchanged', []]);
});

test('a containerd that is too old for the next release blocks the step', async (t) => {
  const { upgrade, put } = await startMaster(t, settingsOf('1.34'));
  for (const [i, containerRuntimeVersion] of [
    'containerd://1.6.20~ds1',
    'containerd://1.7.0',
    'cri-o://1.3.0',
  ].entries())
    await put('Node', `n${i}`, node('v1.34.0', { containerRuntimeVersion }));
  assert.deepEqual(linesOf(await upgrade('1.35')), [
    'blocked',
    'blocker: nodes n0: its containerd is 1.6.20; upgrade it to 1.7 or later',
  ]);
});

test('containerd 1.7 gets a warning as long as the kubelet runs on it', async (t) => {
  const { upgrade, put } = await startMaster(t, settingsOf('1.36'));
  await put('Node', 'n0', node('v1.36.0', { containerRuntimeVersion: 'containerd://1.7.24' }));
  const finding = 'nodes n0: its containerd is 1.7.24; upgrade it to 2.0 or later';
  const { outcome, findings } = await upgrade('1.37');
  assert.equal(outcome, 'changed');
  assert.ok(findings.some((each) => `${each.severity}: ${each.subject}: ${each.message}` === `warning: ${finding}`));
  assert.ok(linesOf(await upgrade('1.38')).includes(`blocker: ${finding}`));
});

test('going back names what users have set, and removes only what they have not', async (t) => {
  const { upgrade, put, get, served } = await startMaster(t, settingsOf('1.37'));
  const bundle = (signerName: string): JsonObject => ({ spec: { signerName, trustBundle: '' } });
  const plain = await put('StatefulSet', 'plain', statefulSet({ partition: 2 }));
  const reporter = await put('Node', 'n1', node('v1.36.2', { runningInUserNamespace: true }));
  const published = await put('ClusterTrustBundle', 'own', bundle('kubernetes.io/kube-apiserver-serving'));
  await put('StatefulSet', 'fast', statefulSet({ maxUnavailable: 3 }));
  await put('ClusterTrustBundle', 'other', bundle('example.com/signer'));
  const metrics = [{ type: 'External', external: { metric: { name: 'a' }, target: { type: 'Value', value: '1' } } }];
  await put('HorizontalPodAutoscaler', 'idle', { spec: { minReplicas: 0, maxReplicas: 2, metrics } });
  await put('CSIDriver', 'disks', { spec: {} });
  const notes = [
    'note: clustertrustbundles.certificates.k8s.io (1): it belongs to the API servers, and is deleted',
    'note: csidrivers.storage.k8s.io (1): default or status fields are removed: spec.preventPodSchedulingIfMissing',
    'note: nodes (1): default or status fields are removed: status.nodeInfo.runningInUserNamespace',
  ];
  assert.deepEqual(linesOf(await upgrade('1.36')), [
    'blocked',
    'blocker: clustertrustbundles.certificates.k8s.io other: Kubernetes 1.36 does not support this kind',
    'blocker: horizontalpodautoscalers.autoscaling default/idle: Kubernetes 1.36 does not support spec.minReplicas',
    `blocker: statefulsets.apps default/fast: Kubernetes 1.36 does not support ${MAX_UNAVAILABLE}`,
    ...notes,
    `note: statefulsets.apps (1): default or status fields are removed: ${MAX_UNAVAILABLE}`,
  ]);
  await put('StatefulSet', 'fast', statefulSet({}));
  await put('HorizontalPodAutoscaler', 'idle', { spec: { maxReplicas: 2, metrics } });
  await put('ClusterTrustBundle', 'other', bundle('kubernetes.io/kube-apiserver-serving'));
  const [set, reported] = [await get(plain), await get(reporter)];
  assert.equal((await upgrade('1.36')).outcome, 'changed');
  assert.deepEqual(
    [await get(plain), await get(reporter), await get(published), served],
    [set.replace(',"maxUnavailable":1', ''), reported.replace(',"runningInUserNamespace":true', ''), '', ['1.36']],
  );
});

test('an object that is written during the change makes the masters return, and nothing is removed', async (t) => {
  const { kv, upgrade, put, get, hooks, served } = await startMaster(t, settingsOf('1.37'));
  const plain = await put('StatefulSet', 'plain', statefulSet({}));
  hooks.onRestart = async () => void (await put('StatefulSet', 'late', statefulSet({ maxUnavailable: 3 })));
  assert.deepEqual(linesOf(await upgrade('1.36')), [
    'returned',
    `blocker: statefulsets.apps default/late: Kubernetes 1.36 does not support ${MAX_UNAVAILABLE}`,
  ]);
  assert.match(await get(plain), /"maxUnavailable":1/);
  assert.deepEqual(served, ['1.36', '1.37']);
  assert.deepEqual(await readSettingsStatus(kv), { kubernetes: { current: '1.37' }, settingsProblems: [] });
});

test('the dry run of an unfinished change names its blockers, and the revisions that would lose a field', async (t) => {
  const { upgrade, put, hooks } = await startMaster(t, settingsOf('1.37'));
  const volumes = [{ name: 'v', projected: { sources: [{ clusterTrustBundle: { name: 'b', path: 'p' } }] } }];
  await put('ControllerRevision', 'old', { revision: 1, data: { spec: { template: { spec: { volumes } } } } });
  await put('ControllerRevision', 'odd', { revision: 2, data: { spec: { template: { spec: { volumes: 7 } } } } });
  hooks.publish = () => Promise.reject(new Error('interrupted'));
  await assert.rejects(upgrade('1.36'), /interrupted/);
  await put('StatefulSet', 'late', statefulSet({ maxUnavailable: 3 }));
  assert.deepEqual(linesOf(await upgrade('1.36', true)), [
    'blocked',
    `blocker: statefulsets.apps default/late: Kubernetes 1.36 does not support ${MAX_UNAVAILABLE}`,
    'warning: controllerrevisions.apps default/old: do not roll back to it: Kubernetes 1.36 does not support spec.template.spec.volumes[0].projected.sources[0].clusterTrustBundle',
  ]);
});

test('an interrupted change is a problem until it is repeated, and a failed one is reverted', async (t) => {
  const { kv, upgrade, hooks, served } = await startMaster(t, settingsOf('1.35'));
  const problems = async () => (await readSettingsStatus(kv)).settingsProblems.map(({ problem }) => problem);
  hooks.publish = () => Promise.reject(new Error('interrupted'));
  await assert.rejects(upgrade('1.36'), /interrupted/);
  assert.deepEqual(await problems(), ['the change from Kubernetes 1.35 to 1.36 is unfinished']);
  assert.match(linesOf(await upgrade('1.37')).join(), /^blocked,.*run keelson upgrade --to 1\.36 first$/);
  hooks.publish = async () => {};
  assert.deepEqual(await upgrade('1.36'), { from: '1.35', to: '1.36', outcome: 'changed', findings: [] });
  hooks.onRestart = async () => assert.notEqual(served.at(-1), '1.37', 'it cannot start');
  await assert.rejects(upgrade('1.37'), /the change was reverted: m1 did not become ready: it cannot start/);
  assert.deepEqual([await problems(), served], [[], ['1.36', '1.37', '1.36']]);
});

test('restored data gets the release that wrote it, whatever the keys and the flags say', async (t) => {
  const { kv, machine } = await startMaster(t, settingsOf('1.36'));
  for (const [stored, next, kept, isAdopting, expected] of [
    ['1.36', undefined, '1.37', false, '1.36'],
    ['1.37', undefined, '1.36', false, '1.37'],
    ['1.36', '1.37', '1.36', false, '1.37'],
    ['1.37', '1.36', '1.36', false, '1.37'],
    ['1.37', undefined, '1.35', true, '1.35'],
  ] as const) {
    const versions = { current: settingsOf(stored), change: next && { ...settingsOf(next), version: 2 } };
    await writeVersions(kv, versions, { seen: await readState(kv), sealKey: randomBytes(32).toString('hex') });
    const copy = { ...settingsOf(kept), version: 9 };
    const running = isAdopting
      ? (await bootstrapSettings({ kv, machine, sealKey, copy, overrides })).running
      : findSettings((await readState(kv)).record, { local: copy, evidence: combine([]) }).point;
    const given = Settings.of('master', { 'emulated-version': '1.34' });
    assert.equal(await trySettings(running, { machine, given, read: (all) => all.get('emulated-version') }), expected);
  }
  const later = { machine, given: Settings.of('master'), read: () => {} };
  await assert.rejects(trySettings(settingsOf('1.99' as Release), later), /the cluster serves Kubernetes 1\.99, but/);
});

test('a command that another overtakes repeats its checks, and announces only the change that it stores', async (t) => {
  const { io } = await startMaster(t, settingsOf('1.36'));
  const lines: string[] = [];
  const rivals: string[] = [];
  const overtake = async (): Promise<void> => {
    for (const name of rivals.splice(0)) await changeSettings(io, { [name]: '7' });
  };
  const slow = { ...io, print: (line: string) => lines.push(line), askServers: () => overtake().then(io.askServers) };
  const names = ['audit-log-maxage', 'audit-log-maxsize', 'audit-log-maxbackup'] as const;
  rivals.push(names[0]);
  await changeSettings(slow, { [names[1]]: '7' }, { validate: overtake });
  rivals.push(names[2]);
  assert.equal((await changeRelease(slow, '1.37', { isDryRun: false })).outcome, 'changed');
  const { values } = (await readSettled(io)).current;
  assert.deepEqual(
    names.map((name) => values[name]),
    ['7', '7', '7'],
  );
  assert.equal(lines.filter((line) => line.includes('interrupt')).length, 2);
});

test('a command turns anonymous requests off only with --force', async (t) => {
  const { io } = await startMaster(t, settingsOf('1.36'));
  const off = { 'anonymous-auth': 'false' };
  await assert.rejects(changeSettings(io, off), /anonymous-auth: .*anonymous\.conditions.*--force accepts that/);
  await changeSettings(io, off, { isForced: true });
  await changeSettings(io, { ...off, 'audit-log-maxage': '7' });
  await changeSettings(io, { 'anonymous-auth': null });
});

test('a command does not report the revert of the next change as its own', async (t) => {
  const { io, hooks } = await startMaster(t, settingsOf('1.36'));
  let restarts = 0;
  hooks.onRestart = async () => assert.notEqual(++restarts, 2);
  const after = (_delayMs: number, fire: () => void): (() => void) => {
    void assert.rejects(changeSettings(io, { 'audit-log-maxsize': '7' }), /reverted/).finally(fire);
    return () => {};
  };
  await changeSettings({ ...io, clock: { ...io.clock, after } }, { 'audit-log-maxage': '7' });
  assert.equal(restarts, 3);
});

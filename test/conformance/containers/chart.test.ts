import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { PREVIOUS_RELEASE } from '../../../base/version.ts';
import { connectKvClient, type KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import { sendOnce } from '../../../kube-client/connections.ts';
import { EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { createInstallation } from '../../kit/installation.ts';
import { output } from '../../kit/process.ts';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { buildImageAndChart, buildPrevious, IMAGE } from './built.ts';
import { Kubernetes, NAMESPACE, SHARED_CLAIM } from './kubernetes.ts';
import { CALL, Writer } from './writer.ts';

/** Real Helm manages the packed chart on a real kubelet, while a client writes. The tests build on each other. */

const RELEASE = 'keelson';
/** Until the next release, both images have the same version. */
const PREVIOUS_TAG = 'previous';
const PREVIOUS_IMAGE = `localhost/keelson:${PREVIOUS_TAG}`;
const BACKUP = { existingClaim: SHARED_CLAIM, keySecret: 'backup-key' };

interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly { readonly ready: boolean; readonly restartCount: number }[];
  };
}

const installation = await createInstallation(1);
const { at } = installation;
const kubernetes = new Kubernetes(installation);
let chart: string;
let previousChart: string;
let writer: Writer;
let hasFailed = false;

before(async () => {
  const built = await buildImageAndChart();
  chart = built.chart;
  await kubernetes.start();
  if (IS_RELEASE_RUN) {
    const previous = await buildPrevious();
    previousChart = previous.chart;
    await kubernetes.load(previous.image);
    await kubernetes.tag(`localhost/keelson:${PREVIOUS_RELEASE}`, PREVIOUS_IMAGE);
  }
  await kubernetes.load(built.image);
  const stringData = { key: randomBytes(32).toString('base64') };
  await kubernetes.call('POST', 'secrets', { metadata: { name: BACKUP.keySecret }, stringData });
});
after(async () => {
  await writer?.stop();
  await writer?.kv.close();
  await installation.close();
});

/** After a failure, the later steps would only wait for their deadlines. */
function step(name: string, body: () => Promise<void>): void {
  test(name, async () => {
    assert.ok(!hasFailed, 'an earlier step has failed');
    hasFailed = true;
    await body();
    hasFailed = false;
  });
}

/** For each change, `sim-sequences` scales such a chart, and `members-upgrade` upgrades members. */
function releaseStep(name: string, body: () => Promise<void>): void {
  if (IS_RELEASE_RUN) step(name, body);
}

step('the chart installs three members with TLS and authentication', async () => {
  await deploy({ replicas: 3 });
  const access = await readAccess();
  writer = new Writer(access);
  writer.start();
  await untilSettled(3);
  const { user: _, ...anonymous } = access;
  const stranger = connectKvClient(anonymous);
  try {
    await assert.rejects(stranger.range({ ...EMPTY_RANGE_REQUEST, key: 'a' }, CALL), { code: 'AUTH_USER_EMPTY' });
  } finally {
    await stranger.close();
  }
  const health = 'etcdctl endpoint health --endpoints=localhost:2379 --cacert=/etc/keelson/server/ca.crt';
  const command = `-n ${NAMESPACE} exec keelson-0 -- ${health} --dial-timeout=1m --user=root:${access.user?.password}`;
  assert.match(await output(kubernetes.master.kubectl(command)), /^localhost:2379 is healthy/);
});

step('deleted Pods return as the same members', async () => {
  const members = await listMembers();
  await kubernetes.call('DELETE', 'pods');
  assert.deepEqual(await untilSettled(3), members);
});

step('the first member loses its volume, and rejoins', async () => {
  const [lost, ...others] = await listMembers();
  await kubernetes.call('DELETE', 'persistentvolumeclaims/data-keelson-0');
  await kubernetes.call('DELETE', 'pods/keelson-0');
  const [first, ...rest] = await untilSettled(3);
  assert.notEqual(first?.ID, lost?.ID);
  assert.deepEqual(rest, others);
});

step('it scales to five, to three, and by a rollback to five with the retained volumes', async () => {
  const pods = await listPodIds();
  await deploy({ replicas: 5 });
  await untilSettled(5);
  const claims = await listClaimIds();
  await deploy({ replicas: 3 });
  await untilSettled(3);
  await helm('rollback', RELEASE);
  await untilSettled(5);
  assert.deepEqual(await listClaimIds(), claims);
  assert.deepEqual((await listPodIds()).slice(0, 3), pods);
});

step('changes that would break the cluster are rejected', async () => {
  const upgrade = async (value: string) => (await kubernetes.helm('upgrade', RELEASE, chart, `--set=${value}`)).stderr;
  assert.match(await upgrade('persistence.size=9Gi'), /persistence cannot change from .*8Gi/);
  assert.match(await upgrade('tls.peer.existingSecret=keelson-server'), /running members do not trust the CA/);
});

step('after an uninstall, an installation with fewer replicas has the data and the credentials', async () => {
  const members = await listMembers();
  await helm('uninstall', RELEASE);
  await untilNoPods();
  await deploy({ replicas: 3 });
  // The Service has a new address.
  writer.options = { ...writer.options, endpoints: (await readAccess()).endpoints };
  assert.deepEqual(await untilSettled(3), members.slice(0, 3));
});

releaseStep('it scales to 0 and back, with the same members', async () => {
  const members = await listMembers();
  await deploy({ replicas: 0 });
  await untilNoPods();
  await deploy({ replicas: 3 });
  assert.deepEqual(await untilSettled(3), members);
});

step('after the loss of all volumes the members wait, until one value restores a revision', async () => {
  const point = Math.max(...writer.acknowledged.values());
  await untilArchivedBeyond(point);
  await writer.stop();
  await kubernetes.call('DELETE', 'persistentvolumeclaims?labelSelector=app.kubernetes.io/instance');
  await kubernetes.call('DELETE', 'pods');
  await kubernetes.until('all members say why they wait', async () => {
    const pods = await listPods();
    assert.equal(pods.length, 3);
    for (const pod of pods) {
      assert.match(await get(pod, '/readyz'), /^503 .*archive.*restore-to/s);
      assert.match(await get(pod, '/livez'), /^200 /);
    }
  });
  assert.match(await output(kubernetes.master.kubectl(`-n ${NAMESPACE} logs keelson-0`)), /archive.*restore-to/);
  await deploy({ replicas: 3, restore: { to: point } });
  const undone = [...writer.acknowledged].filter(([, revision]) => revision > point).map(([key]) => key);
  for (const key of undone) writer.acknowledged.delete(key);
  writer.start();
  await untilSettled(3);
  const stored = await writer.read();
  assert.deepEqual(
    undone.filter((key) => stored.has(key)),
    [],
  );
});

releaseStep('the previous release installs three members in place of the deleted ones', async () => {
  await writer.stop();
  await writer.kv.close();
  await helm('uninstall', RELEASE);
  await untilNoPods();
  for (const kind of ['persistentvolumeclaims', 'secrets'])
    await kubernetes.call('DELETE', `${kind}?labelSelector=app.kubernetes.io/instance`);
  await kubernetes.until('the claims are gone', async () => assert.equal((await listClaimIds()).length, 1));
  for (const name of await readdir(at('shared'))) await rm(at(`shared/${name}`), { recursive: true });
  await deploy({ replicas: 3, image: { tag: PREVIOUS_TAG } }, previousChart);
  writer = new Writer(await readAccess());
  writer.start();
  await untilSettled(3);
});

releaseStep('its upgrade waits for a member that is down, repairs it first, and then replaces every Pod', async () => {
  const members = await listMembers();
  const [, ...healthy] = await listPodIds();
  await output(kubernetes.master.kubectl(`-n ${NAMESPACE} set image pod/keelson-0 member=localhost/missing`));
  await kubernetes.until('keelson-0 is down', async () => assert.equal((await listPods()).filter(isReady).length, 2));

  // The update waits for the new Pod, which cannot join. Without that Pod, it would continue.
  await deploy({ replicas: 4 });
  await kubernetes.until('keelson-3 says why it waits', async () => {
    const pod = (await listPods())[3] ?? assert.fail('there is no fourth Pod');
    assert.match(await get(pod, '/readyz'), /^503 .*the voter keelson-0 does not run/s);
  });
  const refused = await kubernetes.helm('upgrade', RELEASE, chart, `--values=${at('values.json')}`, '--set=replicas=3');
  assert.notEqual(refused.code, 0);
  assert.match(refused.stderr, /would restart keelson-2, which the quorum needs: keelson-0 is stopped.*OnDelete/);
  await deploy({ replicas: 3, updateStrategy: 'OnDelete' });
  // A rollback would begin the rolling update that was just rejected.
  assert.match((await kubernetes.helm('rollback', RELEASE)).stderr, /would restart keelson-2, which the quorum needs/);
  // Helm leaves it pending, and accepts no upgrade until the release returns to its present revision.
  await helm('rollback', RELEASE);
  await untilWritesSucceed();
  await kubernetes.call('DELETE', 'pods/keelson-0');
  await untilSettled(3);
  assert.deepEqual((await listPodIds()).slice(1), healthy);
  assert.deepEqual(await listImages(), [IMAGE, PREVIOUS_IMAGE, PREVIOUS_IMAGE]);

  await deploy({ replicas: 3 });
  await kubernetes.until('all Pods are new', async () => assert.deepEqual(await listImages(), [IMAGE, IMAGE, IMAGE]));
  assert.deepEqual(await untilSettled(3), members);
});

releaseStep('an upgrade from an older release is rejected', async () => {
  const labels = 'statefulset/keelson app.kubernetes.io/version=0.6.0';
  await output(kubernetes.master.kubectl(`-n ${NAMESPACE} label --overwrite ${labels}`));
  const { stderr } = await kubernetes.helm('upgrade', RELEASE, chart, `--values=${at('values.json')}`);
  assert.ok(stderr.includes(`Keelson 0.6.0 is installed: upgrade to ${PREVIOUS_RELEASE} first`), stderr);
});

async function helm(...args: readonly string[]): Promise<void> {
  const { code, stderr } = await kubernetes.helm(...args);
  if (code !== 0) assert.fail(`${stderr}\n${await kubernetes.describe()}`);
}

async function deploy(values: object, from = chart): Promise<void> {
  await writeFile(at('values.json'), JSON.stringify({ backup: BACKUP, ...values }));
  await helm('upgrade', '--install', RELEASE, from, `--values=${at('values.json')}`);
}

/** Returns what a client of the Service needs. */
async function readAccess(): Promise<KvClientOptions> {
  const read = async (secret: string, key: string): Promise<Buffer> =>
    Buffer.from((await kubernetes.call('GET', `secrets/${secret}`)).data[key], 'base64');
  const { spec } = await kubernetes.call('GET', 'services/keelson');
  return {
    endpoints: [`https://${spec.clusterIP}:2379`],
    tls: { ca: await read('keelson-client', 'ca.crt'), serverName: `keelson.${NAMESPACE}.svc` },
    user: { username: 'root', password: String(await read('keelson-root', 'password')) },
  };
}

async function listPods(): Promise<readonly Pod[]> {
  return (await kubernetes.call('GET', 'pods?labelSelector=app.kubernetes.io/component=member')).items;
}

async function listPodIds(): Promise<readonly string[]> {
  return (await listPods()).map(({ metadata }) => metadata.uid);
}

async function listImages(): Promise<readonly (string | undefined)[]> {
  return (await listPods()).map(({ spec }) => spec.containers[0]?.image);
}

function isReady({ metadata, status }: Pod): boolean {
  return !metadata.deletionTimestamp && status.containerStatuses?.[0]?.ready === true;
}

async function listClaimIds(): Promise<readonly string[]> {
  const { items } = await kubernetes.call('GET', 'persistentvolumeclaims');
  return items.map(({ metadata }: Pod) => metadata.uid);
}

function listMembers() {
  return kubernetes.until('a list of the members', readMembers);
}

async function readMembers() {
  const { members } = await writer.kv.memberList({ linearizable: true }, CALL);
  return members.map(({ name, ID, isLearner }) => ({ name, ID, isLearner })).sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function get({ status }: Pod, path: string): Promise<string> {
  const response = await sendOnce({}, { url: `http://${status.podIP}:2381${path}`, accept: '*/*', ...CALL });
  return `${response.status} ${response.text}`;
}

function untilNoPods(): Promise<void> {
  return kubernetes.until('all Pods are gone', async () => assert.equal((await listPods()).length, 0));
}

function untilWritesSucceed(): Promise<void> {
  const { size } = writer.acknowledged;
  return kubernetes.until('writes succeed', async () => writer.assertBeyond(size + 2));
}

function untilArchivedBeyond(revision: number): Promise<void> {
  return kubernetes.until('a later write is in the archive', async () => {
    const metrics = await Promise.all((await listPods()).map((pod) => get(pod, '/metrics')));
    const archived = metrics.map((text) => Number(/^keelson_backup_revision (\d+)/m.exec(text)?.[1]));
    assert.ok(archived.some((each) => each > revision));
  });
}

/**
 * Waits until exactly `count` Pods are ready and vote, and writes succeed. Asserts that no container has restarted and
 * no acknowledged write is lost, and returns the members.
 */
async function untilSettled(count: number) {
  const names = Array.from({ length: count }, (_, i) => `keelson-${i}`);
  const { pods, members } = await kubernetes.until(`${count} members are ready`, async () => {
    const pods = await listPods();
    assert.deepEqual(
      pods.map((pod) => isReady(pod) && pod.metadata.name),
      names,
    );
    const members = await readMembers();
    assert.deepEqual(
      members.map(({ name, isLearner }) => !isLearner && name),
      names,
    );
    return { pods, members };
  });
  if (pods.some(({ status }) => status.containerStatuses?.[0]?.restartCount !== 0))
    assert.fail(`a member has crashed\n${await kubernetes.describe()}`);
  await untilWritesSucceed();
  const acknowledged = [...writer.acknowledged];
  const stored = await kubernetes.until('a read', () => writer.read());
  assert.deepEqual(
    acknowledged.filter(([key, revision]) => stored.get(key) !== revision),
    [],
  );
  return members;
}

import type { Candidate } from '../../../apiserver/controller-runner/leadership.ts';
import { readControllers } from '../../../apiserver/controller-runner/report.ts';
import { readRouteReports } from '../../../apiserver/controller-runner/route-report.ts';
import { readReports } from '../../../apiserver/store/unreadable-report.ts';
import { StoreError } from '../../../base/store-error.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { statusOf } from '../../../etcd-client/status.ts';
import type { Access } from '../../../kube-client/access.ts';
import { AlarmAction, AlarmType, type Member } from '../../../proto/gen/etcd.ts';
import { type RecordedStore, recordedStores } from '../../apiserver/store-record.ts';
import { pending, using, waitFor } from '../../host/wait.ts';
import { PROOF, readBackupRecord } from '../backup/records.ts';
import { awaitedIn, ROLLOUTS } from '../rollout/kinds.ts';
import { problemsOf } from '../settings/report.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import type { MasterRecord } from '../state/directory.ts';
import { describeGeneration } from '../state/generation/generation.ts';
import { readGeneration, readNotices } from '../state/generation/records.ts';
import { stepOf } from '../state/keys/rotation.ts';
import { readRejectedKeys } from '../state/kms.ts';
import { locateApiServers, readRegistrations, registrationOf } from '../state/registration.ts';
import { releaseStateOf } from '../state/settings/release.ts';
import type { Values } from '../state/settings/values.ts';
import { observeApiServer, readRejectedBalancer } from './api-servers.ts';
import { findUnshared } from './backup.ts';
import { STATUS_LIMITS } from './limits.ts';
import { listMembers, probeMember, type StoreTarget } from './members.ts';
import { observeObjects } from './objects.ts';
import {
  type ApiServerStatus,
  type BackupStatus,
  type ControllersStatus,
  type MemberStatus,
  type NotChecked,
  nameOf,
  type Observation,
  type OtherStoreStatus,
} from './observation.ts';
import { findUnlimitedTokens } from './tokens.ts';

/** A cluster, with what a data directory on this machine says about it. */
export interface StatusTarget extends StoreTarget {
  readonly master?: MasterRecord;
  /** That master's copy of the cluster's settings. */
  readonly settings?: Values | undefined;
  /** The API servers of `keelson up`. */
  readonly apiServers?: readonly string[];
  /** Without it, probes are anonymous and do not verify certificates; they send nothing secret. */
  readonly apiAccess?: Access;
}

/** The reads of one store. */
interface Survey {
  readonly listed: readonly Member[];
  readonly notChecked: NotChecked[];
  /** Returns the result, or adds the subject to `notChecked`. */
  read<T>(subject: string, work: (kv: KvClient, call: CallOptions) => Promise<T>): Promise<T | undefined>;
}

/** Probes every member and API server, and reads the cluster's records. Errors: ExitError if no member is reachable. */
export const observeCluster = (target: StatusTarget): Promise<Observation> =>
  observeStore(target, async (survey) => {
    const [controlPlane, otherStores] = await Promise.all([
      observeControlPlane(target, survey),
      survey
        .read('other stores', recordedStores)
        .then((stores = []) => Promise.all(stores.map((store) => observeOtherStore(target, store)))),
    ]);
    const { master } = target;
    return {
      ...controlPlane,
      ...(otherStores.length > 0 && { otherStores }),
      ...(master !== undefined && !isListed(master, survey.listed) && { unlistedMaster: master.name }),
    };
  }).catch((error: unknown) => {
    const successor = target.master?.lineage?.successors?.at(-1);
    if (successor === undefined) throw error;
    throw new ExitError(
      EXIT.failure,
      `a restore or recovery has replaced this cluster with ${describeGeneration(successor)}; run this on one of its masters`,
    );
  });

/**
 * Reports whether the members include this master, by name or by peer URL. A master that is joining has no name in the
 * list yet, and one that is moving has its old URL there.
 */
const isListed = (master: MasterRecord, listed: readonly Member[]): boolean =>
  listed.some(({ name, peerURLs }) => name === master.name || peerURLs.includes(master.peerUrl));

/** Like `observeCluster`, for the store and its backup alone. */
export async function observeStore(
  target: StoreTarget,
  observeMore?: (survey: Survey) => Promise<Partial<Observation>>,
): Promise<Observation> {
  const { header, members: unsorted } = await listMembers(target);
  const listed = unsorted.toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const members = await probeMembers(target, listed);
  const leader = leaderOf(members);
  const notChecked = members.flatMap(gapsOf);
  const endpoints = bestEndpoints(members) ?? target.connection.endpoints;
  return using(target.host.connect({ ...target.connection, endpoints }), async (kv) => {
    const read: Survey['read'] = (subject, work) =>
      work(kv, { timeoutMs: target.timeoutMs }).catch((error: Error) => {
        const cause = error instanceof StoreError ? statusOf(error).text : error.message;
        notChecked.push({ subject, reason: leader === undefined ? 'there is no leader' : cause, failed: true });
        return undefined;
      });
    const [alarms = [], unreadable, backup, more] = await Promise.all([
      read('alarms', (_, call) => readAlarms(kv, members, call)),
      read('unreadable objects', readReports),
      addProof(leader?.backup, read),
      observeMore?.({ listed, notChecked, read }),
    ]);
    return {
      clusterId: (header?.clusterId ?? 0n).toString(16),
      leader: leader === undefined ? null : nameOf(leader),
      revision: Math.max(0, ...members.map(({ revision = 0 }) => revision)),
      members,
      alarms,
      apiServers: [],
      backup,
      unreadable: unreadable?.count ? unreadable : undefined,
      ...more,
      notChecked: notChecked.sort((a, b) => a.subject.localeCompare(b.subject)),
    };
  });
}

/** Probes the members, and again for a short time while one has not found the leader's uploads. */
function probeMembers(target: StoreTarget, listed: readonly Member[]): Promise<readonly MemberStatus[]> {
  const { sharedWaitMs: timeoutMs, sharedRetryMs: pauseMs } = STATUS_LIMITS;
  return waitFor({ clock: target.host.clock, timeoutMs, pauseMs }, async (isLast) => {
    const members = await Promise.all(listed.map((member) => probeMember(target, member, listed)));
    return isLast || findUnshared(members, leaderOf(members)?.backup).length === 0 ? members : pending();
  });
}

function leaderOf(members: readonly MemberStatus[]): MemberStatus | undefined {
  const [newest] = members.filter(({ leaderId }) => leaderId).sort((a, b) => (b.raftTerm ?? 0) - (a.raftTerm ?? 0));
  return members.find(({ id }) => id === newest?.leaderId);
}

/** Adds the details of the proof. They name objects, so the metrics lack them. */
async function addProof(backup: BackupStatus | undefined, read: Survey['read']): Promise<BackupStatus | undefined> {
  if (backup?.proof === undefined) return backup;
  const record = await read('the proof of the backup', (kv, call) => readBackupRecord(kv, PROOF, call));
  const { subject: _, ...details } = record?.value ?? {};
  return { ...backup, proof: { ...details, ...backup.proof } };
}

function gapsOf({ name, metricsError }: MemberStatus): readonly NotChecked[] {
  return metricsError === undefined ? [] : [{ subject: `the metrics of ${name}`, reason: metricsError, failed: true }];
}

/** Returns the members that served a read, or else all that respond, so that a frozen member fails no check. */
function bestEndpoints(members: readonly MemberStatus[]): readonly string[] | undefined {
  const voters = members.filter(({ role }) => role === 'leader' || role === 'follower');
  return [voters.filter(({ leaderId, readError }) => leaderId && readError === undefined), voters]
    .map((group) => group.flatMap(({ clientUrls }) => clientUrls))
    .find((urls) => urls.length > 0);
}

async function readAlarms(
  kv: KvClient,
  members: readonly MemberStatus[],
  call: CallOptions,
): Promise<Observation['alarms']> {
  const { alarms } = await kv.alarm({ action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE }, call);
  return alarms.map(({ memberID, alarm }) => ({
    member: members.find(({ id }) => id === memberID.toString(16))?.name || memberID.toString(16),
    alarm: Object.entries(AlarmType).find(([, value]) => value === alarm)?.[0] ?? String(alarm),
  }));
}

async function observeControlPlane(
  target: StatusTarget,
  { listed, notChecked, read }: Survey,
): Promise<Partial<Observation>> {
  const { host, master, settings, timeoutMs, apiAccess: access = { isInsecure: true } } = target;
  const registrations = new Map(await read('the list of API servers', readRegistrations));
  if (master !== undefined) registrations.set(master.peerUrl, registrationOf(master));
  const { servers: ofMasters, unknown } = locateApiServers(listed, registrations);
  for (const name of unknown)
    notChecked.push({ subject: `the API server of ${name}`, reason: 'its port is not recorded', failed: true });
  const servers = target.apiServers?.map((url) => ({ url })) ?? ofMasters;
  if (servers.length === 0) {
    notChecked.push({ subject: 'API servers and controllers', reason: 'none is known', failed: false });
    return {};
  }
  const hasMasters = servers === ofMasters;
  const prefix =
    listed.map(({ peerURLs: [url = ''] }) => registrations.get(url)).find(Boolean)?.storePrefix ?? '/registry';
  const [apiServers, controllers, routes = [], state, generations, rejectedKeys = [], unlimitedTokens = []] =
    await Promise.all([
      Promise.all(servers.map((server) => observeApiServer(server, { host, access, timeoutMs, notChecked }))),
      read('controllers', (kv, call) => readControllers(kv, prefix, call)),
      read('routes to Pods', readRouteReports),
      hasMasters ? read('rollouts', (kv, call) => readCluster(kv, { ...call, serializable: true })) : undefined,
      hasMasters ? read('generations', readGenerations) : undefined,
      hasMasters ? read('the keys of the KMS', readRejectedKeys) : undefined,
      hasMasters ? read('join tokens', findUnlimitedTokens) : undefined,
    ]);
  if (state?.settings.record?.hasUnchecked) notChecked.push(UNCHECKED_ARCHIVE);
  const url = apiServers.find(({ ready }) => ready)?.url;
  const release = state && releaseStateOf(state.settings.record).current;
  const rejectedBalancer =
    state && url && (await read("kube-proxy's address", () => readRejectedBalancer(url, { host, access, timeoutMs })));
  return {
    apiServers,
    ...(await observeObjects(url, { host, access, timeoutMs, release, settings, notChecked })),
    ...(rejectedBalancer ? { rejectedBalancer } : {}),
    controllers: controllers && nameServers(controllers, apiServers),
    ...(routes.length > 0 && {
      missingRoutes: routes.flatMap((report) =>
        report.missing.map((route) => ({ ...route, server: serverOf(report, apiServers) })),
      ),
    }),
    ...(state && describeRollouts(state)),
    ...generations,
    ...(unlimitedTokens.length > 0 && { unlimitedTokens }),
    ...(rejectedKeys.length > 0 && { rejectedKeys }),
  };
}

function describeRollouts(state: ClusterState): Partial<Observation> {
  const { rotation, adoption, settings, masters } = state;
  const failing = masters
    .map(({ name, health }) => [name, health?.failing ?? {}] as const)
    .filter(([, errors]) => Object.keys(errors).length > 0);
  return {
    rotationStep: stepOf(rotation) || undefined,
    rotationStopped: rotation.phase === 'stopped' ? rotation.reason : undefined,
    rotationAwaits: ROLLOUTS.keys.isUnderway(state) ? awaitedIn(state, 'keys').map(({ name }) => name) : undefined,
    adoption: adoption?.stage,
    kubernetes: releaseStateOf(settings.record),
    settingsProblems: problemsOf(settings),
    ...(settings.record?.lostArchive && { lostArchive: true }),
    ...(failing.length > 0 && { reconcilerErrors: Object.fromEntries(failing) }),
  };
}

const UNCHECKED_ARCHIVE: NotChecked = {
  subject: 'settings, revocations and replaced CAs from before the last recovery',
  reason:
    'its archive was unreachable or needs another key, so withdrawn credentials may work until the masters read it',
  failed: true,
  actions: ['forget-archive'],
  remedy:
    'make that archive reachable; only if it is gone for good, repeat those changes and run keelson backup forget',
};

async function readGenerations(kv: KvClient, call: CallOptions): Promise<Partial<Observation>> {
  const [{ generation }, notices] = await Promise.all([readGeneration(kv, call), readNotices(kv, call)]);
  // Of the notices about one generation, one with an address counts.
  const sorted = notices.toSorted((a, b) => Number(a.url !== undefined) - Number(b.url !== undefined));
  const timelineOf = (id: string): number | undefined =>
    notices.findLast((notice) => notice.generation.id === id && notice.timeline !== undefined)?.timeline;
  const others = new Map(
    sorted.map(({ generation: { id, number, startedMs }, url }) => [
      id,
      { number, startedMs, url, timeline: timelineOf(id) },
    ]),
  );
  return { generation: generation.number, ...(others.size > 0 && { otherGenerations: [...others.values()] }) };
}

function nameServers(
  { leader, isPaused, pauses, reports }: Awaited<ReturnType<typeof readControllers>>,
  servers: readonly ApiServerStatus[],
): ControllersStatus {
  return {
    leader: leader === undefined ? null : serverOf(leader, servers),
    ...(isPaused && { isPaused }),
    ...(pauses.length > 0 && { pauses }),
    failures: reports.map((report) => ({ ...report, server: serverOf(report, servers) })),
  };
}

const serverOf = ({ identity, address }: Candidate, servers: readonly ApiServerStatus[]): string =>
  servers.find(({ url }) => url === `https://${address}`)?.master ?? address ?? identity;

const observeOtherStore = (
  { connection, host, timeoutMs }: StoreTarget,
  store: RecordedStore,
): Promise<OtherStoreStatus> =>
  observeStore({ connection: { ...connection, endpoints: store.endpoints }, host, timeoutMs }).then(
    (status) => ({ ...store, status }),
    (error: Error) => ({ ...store, error: error.message }),
  );

import { readReports, type UnreadableReport } from '../../apiserver/store/unreadable-report.ts';
import { sizeText } from '../../base/size-text.ts';
import { connectKvClient, type KvClientOptions } from '../../client/grpc-client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import { Connections } from '../../kube/connections.ts';
import { probeReadiness } from '../../kube/ready.ts';
import { type RecordedStore, recordedStores } from '../../master/apiserver/store-record.ts';
import { AlarmAction, AlarmType, type Member, type StatusResponse } from '../../proto/gen/etcd.ts';
import { type BackupStatus, backupStatusAt, backupStatusText } from '../backup/status.ts';
import type { StatusSettings } from '../flags/status-options.ts';
import { columns } from './columns.ts';
import { reasonOf } from './connection.ts';

/** The output of `keelson status --json`. */
export interface ClusterStatus {
  /** The cluster ID. Like all IDs here, it is hexadecimal. */
  readonly clusterId: string;
  /** The leader's name, or null if the members know of no leader. */
  readonly leader: string | null;
  /** The newest revision that a member knows. */
  readonly revision: number;
  readonly members: readonly MemberStatus[];
  readonly alarms: readonly { readonly member: string; readonly alarm: string }[];
  readonly apiServers: readonly { readonly url: string; readonly ready: boolean; readonly error?: string }[];
  /** Stored objects that a running API server cannot read. Absent if there are none. */
  readonly unreadable?: UnreadableReport;
  /** The backup status that the leader reports. Absent without continuous backup or without a leader. */
  readonly backup?: BackupStatus;
  /** The stores of --etcd-servers-overrides. Absent if there are none. */
  readonly otherStores?: readonly OtherStoreStatus[];
}

/** Has either the store's status, or the reason why none of its members is reachable. */
export interface OtherStoreStatus extends RecordedStore {
  readonly status?: ClusterStatus;
  readonly error?: string;
}

export interface MemberStatus {
  readonly name: string;
  readonly id: string;
  readonly clientUrls: readonly string[];
  readonly role: 'leader' | 'follower' | 'learner' | 'down';
  /** The reason why the member is down. */
  readonly error?: string;
  readonly version?: string;
  readonly revision?: number;
  readonly raftTerm?: number;
  readonly raftIndex?: number;
  readonly sizeBytes?: number;
  readonly inUseBytes?: number;
  readonly quotaBytes?: number;
}

/**
 * Queries every member and API server. Unreachable servers are included in the result. Errors: ExitError if no member
 * is reachable.
 */
export async function clusterStatus(settings: StatusSettings): Promise<ClusterStatus> {
  const [status, otherStores] = await Promise.all([storeStatus(settings), askOtherStores(settings)]);
  return otherStores.length === 0 ? status : { ...status, otherStores };
}

async function askOtherStores(settings: StatusSettings): Promise<readonly OtherStoreStatus[]> {
  const { connection, timeoutMs } = settings;
  // Fails without a leader, or for a user who may not read the record.
  const recorded = await withClient(connection, (client) => recordedStores(client, { timeoutMs })).catch(() => []);
  return Promise.all(
    recorded.map((store) =>
      storeStatus({ ...settings, connection: { ...connection, endpoints: store.endpoints }, apiServers: [] }).then(
        (status) => ({ ...store, status }),
        (error: unknown) => ({ ...store, error: error instanceof Error ? error.message : String(error) }),
      ),
    ),
  );
}

async function storeStatus(settings: StatusSettings): Promise<ClusterStatus> {
  const { connection, timeoutMs } = settings;
  const [{ clusterId, members: unsorted }, apiServers] = await Promise.all([
    listMembers(settings),
    askApiServers(settings),
  ]);
  const members = [...unsorted].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const [answers, alarms, unreadable] = await Promise.all([
    Promise.all(members.map((member) => askMember(connection, member, timeoutMs))),
    alarmsOf(connection, members, timeoutMs),
    // Fails without a leader, or for a user who may not read the reports.
    withClient(connection, (client) => readReports(client, { timeoutMs })).catch(() => undefined),
  ]);
  const statuses = members.map((member, i) => statusOfMember(member, answers[i]));
  const leaderId = answers.find((answer) => typeof answer === 'object' && answer.leader !== 0n);
  const leader = members.find(({ ID }) => typeof leaderId === 'object' && ID === leaderId.leader);
  const backup = await backupStatusAt(leader?.clientURLs[0], { tls: connection.tls, timeoutMs });
  return {
    clusterId,
    leader: leader === undefined ? null : shown(leader),
    revision: Math.max(0, ...statuses.map(({ revision = 0 }) => revision)),
    members: statuses,
    alarms,
    apiServers,
    ...(backup !== undefined && { backup }),
    ...(unreadable === undefined || unreadable.count === 0 ? {} : { unreadable }),
  };
}

async function withClient<T>(options: KvClientOptions, work: (client: KvClient) => Promise<T>): Promise<T> {
  const client = connectKvClient(options);
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

/** Returns the member list from the first member that responds, which works without a leader. */
async function listMembers({
  connection,
  timeoutMs,
}: StatusSettings): Promise<{ readonly clusterId: string; readonly members: readonly Member[] }> {
  const failures: string[] = [];
  const tries = connection.endpoints.map((endpoint) =>
    withClient({ ...connection, endpoints: [endpoint] }, (client) =>
      client.memberList({ linearizable: false }, { timeoutMs }),
    ).catch(async (error: unknown) => {
      failures.push(`${endpoint}: ${await reasonOf(error, connection, endpoint)}`);
      throw error;
    }),
  );
  try {
    const { header, members } = await Promise.any(tries);
    return { clusterId: (header?.clusterId ?? 0n).toString(16), members };
  } catch {
    throw new ExitError(EXIT.failure, `no member is reachable (${failures.join('; ')})`);
  }
}

/**
 * Returns a member's status or the reason for a failure. A member that has not joined yet has not published its client
 * URL, but may be reachable at one of the given endpoints.
 */
async function askMember(
  connection: KvClientOptions,
  member: Member,
  timeoutMs: number,
): Promise<StatusResponse | string> {
  const isKnown = member.clientURLs.length > 0;
  if (!isKnown && member.name === '') return 'it was added and has not started yet';
  let why = isKnown ? '' : 'it has not joined the cluster yet, and none of the given endpoints belongs to it';
  for (const url of isKnown ? member.clientURLs : connection.endpoints) {
    try {
      const answer = await withClient({ ...connection, endpoints: [url] }, (client) => client.status({ timeoutMs }));
      if (answer.header?.memberId === member.ID) return answer;
      why ||= `another member answers at ${url}`;
    } catch (error) {
      why ||= await reasonOf(error, connection, url);
    }
  }
  return why;
}

function statusOfMember(member: Member, answer: StatusResponse | string | undefined): MemberStatus {
  const who = { name: member.name, id: member.ID.toString(16), clientUrls: member.clientURLs };
  if (typeof answer !== 'object') return { ...who, role: 'down', error: answer ?? 'no answer' };
  const role = answer.leader === member.ID ? 'leader' : answer.isLearner ? 'learner' : 'follower';
  return {
    ...who,
    role,
    version: answer.version,
    revision: answer.header?.revision ?? 0,
    raftTerm: answer.raftTerm,
    raftIndex: answer.raftIndex,
    sizeBytes: answer.dbSize,
    inUseBytes: answer.dbSizeInUse,
    quotaBytes: answer.dbSizeQuota,
  };
}

/** Returns the active alarms, or none if no member can report them. */
async function alarmsOf(
  connection: KvClientOptions,
  members: readonly Member[],
  timeoutMs: number,
): Promise<ClusterStatus['alarms']> {
  const request = { action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
  const nameOf = (id: bigint): string => {
    const member = members.find(({ ID }) => ID === id);
    return member === undefined ? id.toString(16) : shown(member);
  };
  try {
    const { alarms } = await withClient(connection, (client) => client.alarm(request, { timeoutMs }));
    return alarms.map(({ memberID, alarm }) => ({
      member: nameOf(memberID),
      alarm: Object.entries(AlarmType).find(([, value]) => value === alarm)?.[0] ?? String(alarm),
    }));
  } catch {
    return []; // no leader, which the summary already reports
  }
}

function askApiServers({
  apiServers,
  apiServerTls: tls,
  timeoutMs,
}: StatusSettings): Promise<ClusterStatus['apiServers']> {
  return Promise.all(
    apiServers.map(async (url) => {
      const connections = new Connections(tls ?? {});
      const { problem } = await probeReadiness(connections, { url, timeoutMs }).finally(() => connections.close());
      return problem === '' ? { url, ready: true } : { url, ready: false, error: problem };
    }),
  );
}

const shown = ({ ID, name }: Member): string => (name === '' ? ID.toString(16) : name);

/** Formats the status to fit one screen. */
export function statusText(status: ClusterStatus): string {
  const { members, alarms, apiServers } = status;
  const up = members.filter(({ role }) => role !== 'down').length;
  const parts = [
    `${up} of ${members.length} members are reachable, ${status.leader === null ? 'there is no leader' : `${status.leader} is the leader`}, revision ${status.revision}.`,
    columns([
      ['MEMBER', 'ID', 'CLIENT URL', 'ROLE', 'VERSION', 'REVISION', 'RAFT INDEX', 'SIZE', 'IN USE'],
      ...members.map(memberRow),
    ]),
    alarms.length === 0
      ? 'No alarms.'
      : `Alarms: ${alarms.map(({ member, alarm }) => `${alarm} of ${member}`).join(', ')}.`,
  ];
  if (status.backup !== undefined) parts.push(backupStatusText(status.backup));
  if (apiServers.length > 0)
    parts.push(
      columns([
        ['API SERVER', 'STATE'],
        ...apiServers.map(({ url, error }) => [url, error === undefined ? 'ready' : `not ready: ${error}`]),
      ]),
    );
  if (status.unreadable !== undefined) parts.push(unreadableText(status.unreadable));
  parts.push(...(status.otherStores ?? []).map((other) => otherStoreText(other, status)));
  return `${parts.join('\n\n')}\n`;
}

function otherStoreText({ resources, status, error }: OtherStoreStatus, main: ClusterStatus): string {
  const title = `Store for ${resources.join(', ')}:`;
  if (status === undefined) return `${title} ${error}.`;
  const isOmitted = main.backup !== undefined && status.backup === undefined;
  const note = isOmitted ? '\n\nBackup: NONE reported; the archive of the main store lacks these resources.' : '';
  return `${title} ${statusText(status).trimEnd()}${note}`;
}

function unreadableText({ count, objects }: UnreadableReport): string {
  return [
    `Unreadable objects: ${count}. Lists that include them fail; \`keelson check-store\` finds all of them.`,
    ...objects.map(({ key, reason }) => `  ${JSON.stringify(key)}: ${reason}`),
  ].join('\n');
}

function memberRow(member: MemberStatus): readonly string[] {
  const { name, id, clientUrls, role, error, sizeBytes = 0, inUseBytes = 0 } = member;
  const who = [name || '(new)', id, clientUrls[0] ?? ''];
  if (role === 'down') return [...who, `down: ${error ?? ''}`];
  const numbers = [member.revision, member.raftIndex].map((value) => String(value ?? ''));
  return [...who, role, member.version ?? '', ...numbers, sizeText(sizeBytes), sizeText(inUseBytes)];
}

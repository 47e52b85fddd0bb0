import { messageOf } from '../../../base/error-message.ts';
import { classOf } from '../../../config/error-class.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Member, MemberListResponse, StatusResponse } from '../../../proto/gen/etcd.ts';
import type { Host } from '../../host/host.ts';
import { using } from '../../host/wait.ts';
import { hasSplitOff } from '../../membership/split-off.ts';
import { CallError } from '../../process/connection.ts';
import type { MemberStatus } from './observation.ts';
import { scrapeMember } from './scrape.ts';

/** A store, and the timeout of each response. */
export interface StoreTarget {
  readonly host: Host;
  readonly connection: KvClientOptions;
  readonly timeoutMs: number;
}

/** Calls one member. Errors: CallError. */
const callAt = <T>({ connection, host }: StoreTarget, url: string, call: (kv: KvClient) => Promise<T>): Promise<T> =>
  using(host.connect({ ...connection, endpoints: [url] }), call).catch(async (error: unknown) => {
    throw await host.diagnose(error, connection, url);
  });

/** Returns the member list, which needs no leader. Errors: ExitError. */
export async function listMembers(target: StoreTarget): Promise<MemberListResponse> {
  const { connection, timeoutMs } = target;
  const first = await listAtFirst(target);
  if (first.members.length >= connection.endpoints.length) return first;
  // The first to respond may have forced a new cluster, beside a majority that still runs.
  const listMore = async (url: string): Promise<MemberListResponse> => {
    const list = await callAt(target, url, (kv) => kv.memberList({ linearizable: true }, { timeoutMs }));
    return list.members.length > first.members.length ? list : Promise.reject(new Error('it lists no more members'));
  };
  return Promise.any(connection.endpoints.map(listMore)).catch(() => first);
}

function listAtFirst(target: StoreTarget): Promise<MemberListResponse> {
  const { connection, timeoutMs } = target;
  const list = (kv: KvClient): Promise<MemberListResponse> => kv.memberList({ linearizable: false }, { timeoutMs });
  return Promise.any(connection.endpoints.map((url) => callAt(target, url, list))).catch(
    ({ errors }: AggregateError) => {
      const reasons = errors.map(({ message }: Error, i) => `${connection.endpoints[i]}: ${message}`);
      const cause = errors.find((error) => classOf(error).reason !== undefined);
      throw new ExitError(EXIT.failure, `no member is reachable (${reasons.join('; ')})`, {
        reason: 'no-master',
        cause,
      });
    },
  );
}

/** Probes a member. One that has not joined yet has no client URL, but may be at one of the given endpoints. */
export async function probeMember(
  target: StoreTarget,
  member: Member,
  listed: readonly Member[],
): Promise<MemberStatus> {
  const { connection, timeoutMs } = target;
  const { ID, name, clientURLs: clientUrls, isLearner } = member;
  const down = { name, id: ID.toString(16), clientUrls, isLearner, role: 'down' } as const;
  const [published] = clientUrls;
  if (published === undefined && name === '') return { ...down, error: 'it was added and has not started yet' };
  let error = published ? '' : 'it has not joined the cluster yet, and none of the given endpoints belongs to it';
  let kind: CallError['kind'] | undefined;
  let isDisplaced = false;
  for (const url of published ? clientUrls : connection.endpoints) {
    try {
      const status = await callAt(target, url, (kv) => kv.status({ timeoutMs }));
      if (status.header?.memberId === ID)
        return (await callAt(target, url, (kv) => hasSplitOff(kv, { status, listed, timeoutMs })))
          ? { ...down, error: 'it runs as another cluster', hasSeceded: true }
          : { ...down, ...(await measure(target, url, status)) };
      error ||= `another member answers at ${url}`;
      isDisplaced = published !== undefined;
    } catch (failure) {
      if (error === '' && failure instanceof CallError) kind = failure.kind;
      error ||= messageOf(failure);
    }
  }
  return {
    ...down,
    error,
    ...(isDisplaced && { isDisplaced }),
    ...(kind === 'untrusted' && { isUntrusted: true }),
    isFrozen: kind === 'timeout' && published !== undefined && (await acceptsConnections(target, published)),
  };
}

async function acceptsConnections({ host, timeoutMs }: StoreTarget, url: string): Promise<boolean> {
  const connection = await host.network.connect(new URL(url).host, { timeoutMs }).catch(() => undefined);
  connection?.close();
  return connection !== undefined;
}

async function measure(target: StoreTarget, url: string, status: StatusResponse): Promise<Partial<MemberStatus>> {
  const { connection, timeoutMs } = target;
  const { header, leader, isLearner, version, raftTerm, raftIndex } = status;
  // A member whose disk or apply loop is stuck still reports a leader. Unlike a range, this call needs no permission.
  const tryRead = (): Promise<string | undefined> =>
    callAt(target, url, (kv) => kv.memberList({ linearizable: true }, { timeoutMs })).then(
      () => undefined,
      (error: Error) => error.message,
    );
  const [metrics, readError] = await Promise.all([
    scrapeMember(url, { host: target.host, tls: connection.tls, timeoutMs }),
    leader === 0n || isLearner ? undefined : tryRead(),
  ]);
  return {
    role: leader === header?.memberId ? 'leader' : isLearner ? 'learner' : 'follower',
    leaderId: leader === 0n ? null : leader.toString(16),
    version,
    revision: header?.revision ?? 0,
    raftTerm,
    raftIndex,
    readError,
    sizeBytes: status.dbSize,
    inUseBytes: status.dbSizeInUse,
    quotaBytes: status.dbSizeQuota,
    ...metrics,
  };
}

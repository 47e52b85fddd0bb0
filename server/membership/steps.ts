import { StoreError } from '../../base/store-error.ts';
import { createFailure } from '../../config/usage-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { statusOf } from '../../etcd-client/status.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { CALL } from '../host/limits.ts';
import { pending, waitFor } from '../host/wait.ts';
import { explainError, explainErrors } from '../process/explain.ts';
import { addLearner, type ClusterAccess, promoteLearner, removeById } from './changes.ts';
import { hasSplitOff } from './split-off.ts';

/** The options of the steps that change a cluster's members. */
export interface StepOptions extends ClusterAccess {
  /** Connects to a single member by its client URLs. */
  readonly connect: (...urls: readonly string[]) => KvClient;
  /** The name of the new member. */
  readonly name: string;
  readonly peerUrl: string;
  /** How long the new member may take to start and catch up. */
  readonly timeoutMs: number;
  readonly print: (line: string) => void;
}

const STATUS = { timeoutMs: 3_000 };

/**
 * Checks that the other members are healthy, which every step relies on. Errors: ExitError if one is unreachable or has
 * no leader.
 */
export async function assertWell(options: StepOptions, others: readonly Member[]): Promise<void> {
  const views = await Promise.all(others.map((member) => leaderAsSeenBy(options, member, others)));
  const unreachable = others.filter((_, i) => views[i] === undefined);
  if (unreachable.length > 0) {
    const urls = unreachable.flatMap(({ clientURLs }) => clientURLs).join(', ') || 'it has no client URL';
    throw createFailure(
      `${unreachable.map(formatMember).join(' and ')} must be healthy, but is unreachable at its client URLs (${urls}). Nothing was done`,
    );
  }
  const without = others.filter((_, i) => views[i] === 0n);
  if (without.length > 0)
    throw createFailure(`${without.map(formatMember).join(' and ')} has no leader. Nothing was done`);
}

/** Returns the leader that a member reports (0 for none), or undefined if it is unreachable or has left `listed`. */
export async function leaderAsSeenBy(
  { connect }: Pick<StepOptions, 'connect'>,
  member: Member,
  listed: readonly Member[] = [],
): Promise<bigint | undefined> {
  for (const url of member.clientURLs) {
    const client = connect(url);
    try {
      const status = await client.status(STATUS);
      if (status.header?.memberId !== member.ID) continue;
      return (await hasSplitOff(client, { ...STATUS, status, listed })) ? undefined : status.leader;
    } catch {
      // try the next URL
    } finally {
      await client.close();
    }
  }
  return undefined;
}

/** Transfers leadership away from `leader`, so that clients do not wait for an election when it is removed. */
export async function transferLeadership(
  { connect, print }: Pick<StepOptions, 'connect' | 'print'>,
  leader: Member,
  targetID: bigint,
): Promise<void> {
  const client = connect(...leader.clientURLs);
  try {
    await client.moveLeader({ targetID }, CALL);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    print(`the leader did not hand over: ${statusOf(error).text}; the others will elect one`);
  } finally {
    await client.close();
  }
}

/** Removes a member. Errors: ExitError. */
export async function remove(options: StepOptions, old: Member): Promise<void> {
  options.print(`removing ${formatMember(old)} ...`);
  await explainErrors(removeById(options, old.ID), `cannot remove ${formatMember(old)}`);
}

/** Adds a member as a learner, with its new id. Errors: ExitError. */
export async function add(options: StepOptions): Promise<Member> {
  const { name, peerUrl, print } = options;
  print(`adding ${name} as a learner ...`);
  const { member } = await explainErrors(addLearner(options, peerUrl), `cannot add ${name}`);
  if (member === undefined) throw createFailure(`the cluster did not return an id for ${name}`);
  return member;
}

/** Waits until the member is running. If it is not yet, prints `how` once. Errors: ExitError. */
export async function waitUntilStarted(
  { cluster, clock, name, print, timeoutMs }: StepOptions,
  { ID }: Member,
  how: (members: readonly Member[]) => string,
): Promise<void> {
  let isAnnounced = false;
  await waitFor({ clock, timeoutMs }, async () => {
    const { members } = await explainErrors(
      cluster.memberList({ linearizable: true }, CALL),
      'cannot list the members',
    );
    const own = members.find((member) => member.ID === ID);
    if (own === undefined) throw createFailure(`${ID.toString(16)} was removed in the meantime`);
    if (own.name !== '') return isAnnounced && print(`${formatMember(own)} has started`);
    if (!isAnnounced) print(how(members));
    isAnnounced = true;
    return pending(`${name} did not start in time; start it and run this command again`);
  });
}

/** Waits until the learner has caught up, and promotes it. Errors: ExitError. */
export async function promote(options: StepOptions, ID: bigint): Promise<void> {
  const { name, print } = options;
  print(`waiting until ${name} has caught up ...`);
  await promoteLearner(options, ID).catch((error: unknown) => {
    if (error instanceof StoreError && error.code === 'LEARNER_NOT_READY')
      throw createFailure(`${name} did not catch up in time; it remains a learner: run this command again`);
    throw explainError(error, `cannot promote ${name}`);
  });
  print(`${name} votes`);
}

/** Returns the --initial-cluster value for a newly added member, which must list exactly the cluster's members. */
export function initialCluster(members: readonly Member[], ID: bigint, name: string): string {
  return members
    .flatMap((member) => member.peerURLs.map((url) => `${member.ID === ID ? name : member.name}=${url}`))
    .join();
}

/** Formats a member for messages. */
export function formatMember({ ID, name }: Member): string {
  return name === '' ? ID.toString(16) : `${name} (${ID.toString(16)})`;
}

import { shell } from '../../base/shell-word.ts';
import { createFailure } from '../../config/usage-error.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { CALL } from '../host/limits.ts';
import { explainErrors } from '../process/explain.ts';
import {
  add,
  assertWell,
  formatMember,
  initialCluster,
  leaderAsSeenBy,
  promote,
  remove,
  type StepOptions,
  transferLeadership,
  waitUntilStarted,
} from './steps.ts';

export interface ReplaceOptions extends StepOptions {
  /** Hexadecimal ID or name of the member to remove. */
  readonly dead: string;
}

interface Plan {
  /** Undefined if an interrupted earlier run has already removed it. */
  readonly old: Member | undefined;
  readonly isOldAlive: boolean;
  /** Undefined if it has not been added yet. */
  readonly successor: Member | undefined;
}

/**
 * Replaces a member without reducing fault tolerance at any step. A dead member is removed first, because it raises the
 * quorum without voting. The successor joins as a learner, and a live member is removed only once the successor votes.
 * Errors: ExitError that states the problem and which changes, if any, were made.
 */
export async function replaceMember(options: ReplaceOptions): Promise<void> {
  const { cluster, print } = options;
  const plan = await planReplacement(options);
  if (plan.old !== undefined && !plan.isOldAlive) await remove(options, plan.old);
  const successor = plan.successor ?? (await add(options));
  await waitUntilStarted(options, successor, (members) => howToStart(options, members, successor));
  await promote(options, successor.ID);
  if (plan.old !== undefined && plan.isOldAlive) {
    if ((await leaderAsSeenBy(options, plan.old)) === plan.old.ID) {
      print(`${formatMember(plan.old)} is the leader: transferring leadership to ${options.name} ...`);
      await transferLeadership(options, plan.old, successor.ID);
    }
    await remove(options, plan.old);
  }
  const { members } = await explainErrors(cluster.memberList({ linearizable: true }, CALL), 'cannot list the members');
  print(`done: ${members.map(formatMember).join(', ')}`);
}

async function planReplacement(options: ReplaceOptions): Promise<Plan> {
  const { cluster, dead, name, peerUrl, print } = options;
  print('checking the cluster ...');
  const { members } = await explainErrors(
    cluster.memberList({ linearizable: true }, CALL),
    'cannot query the cluster, nothing was done',
  );
  const old = oldOf(members, dead);
  const successor = members.find((member) => member.peerURLs.includes(peerUrl) && member.ID !== old?.ID);
  if (old === undefined && successor === undefined)
    throw createFailure(`there is no member ${dead}; the members are ${members.map(formatMember).join(', ')}`);
  if (old?.peerURLs.includes(peerUrl))
    throw createFailure(`${formatMember(old)} has the peer URL ${peerUrl} itself: give the new member one of its own`);
  if (successor !== undefined && successor.name !== '' && successor.name !== name)
    throw createFailure(`${formatMember(successor)} has the peer URL ${peerUrl} already`);
  const learner = members.find((member) => member.isLearner && member.ID !== successor?.ID && member.ID !== old?.ID);
  if (learner !== undefined)
    throw createFailure(`${formatMember(learner)} is already a learner: promote or remove it first`);
  await assertWell(
    options,
    members.filter(({ ID }) => ID !== old?.ID && ID !== successor?.ID),
  );
  const isOldAlive = old !== undefined && (await leaderAsSeenBy(options, old, members)) !== undefined;
  if (old === undefined)
    print(`${dead} has already been removed; continuing with ${successor?.isLearner ? 'its successor' : name}`);
  else
    print(
      `${formatMember(old)} ${isOldAlive ? 'is running: it stays until its successor is a voter' : 'is unreachable'}`,
    );
  return { old, isOldAlive, successor };
}

function oldOf(members: readonly Member[], dead: string): Member | undefined {
  const found = members.filter(({ ID, name }) => name === dead || ID.toString(16) === dead.toLowerCase());
  if (found.length > 1) throw createFailure(`${found.length} members are named ${dead}: specify one by its id`);
  return found[0];
}

/** Returns the command that starts the new member. Values known only on its machine are uppercase placeholders. */
function howToStart({ name, peerUrl }: ReplaceOptions, members: readonly Member[], { ID }: Member): string {
  const others = members.filter((member) => member.ID !== ID);
  const isSecure = (urls: readonly string[]): boolean => urls.some((url) => url.startsWith('https:'));
  const areClientsSecure = isSecure(others.flatMap(({ clientURLs }) => clientURLs));
  const tls = (side: string): string[] =>
    ['cert', 'key', 'trusted-ca'].flatMap((what) => [`--${side}${what}-file`, 'FILE']);
  const secured = [...(isSecure([peerUrl]) ? tls('peer-') : []), ...(areClientsSecure ? tls('') : [])];
  const clientUrl = `${areClientsSecure ? 'https' : 'http'}://HOST:PORT`;
  const command = [
    shell`keelson member --name ${name} --data-dir DIR`,
    shell`--initial-cluster-state existing --initial-cluster ${initialCluster(members, ID, name)}`,
    shell`--listen-peer-urls ${peerUrl} --initial-advertise-peer-urls ${peerUrl}`,
    shell`--listen-client-urls ${clientUrl} --advertise-client-urls ${clientUrl} ${secured}`,
  ].join(' ');
  return `start it now, on an empty data directory, replacing the placeholders in capital letters:\n  ${command}`;
}

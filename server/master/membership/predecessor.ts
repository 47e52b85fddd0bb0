import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Network } from '../../../io/interfaces.ts';
import { hasExited } from '../../../io/process-exit.ts';
import { peerAddressOf } from '../../../member/config.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { storeRetries, waitFor } from '../../host/wait.ts';
import { type ClusterAccess, removeById } from '../../membership/changes.ts';
import { formatMember, leaderAsSeenBy } from '../../membership/steps.ts';
import { explainErrors } from '../../process/explain.ts';

/**
 * Returns the voter that a reinstalled master at `peerUrl` replaces. It runs on the master that admits it, to which
 * that address must refuse connections: a frozen or unreachable member may be alive.
 */
export async function findPredecessor(
  members: readonly Member[],
  { peerUrl, ...io }: { readonly peerUrl: string; readonly network: Network; readonly clock: Clock },
): Promise<Member | undefined> {
  const holder = members.find(({ peerURLs, isLearner }) => !isLearner && peerURLs.join() === peerUrl);
  return holder !== undefined && (await hasExited(io, peerAddressOf(peerUrl))) ? holder : undefined;
}

interface Successor extends ClusterAccess {
  readonly peerUrl: string;
  readonly connect: (url: string) => KvClient;
  readonly print: (line: string) => void;
}

/** Removes the member with this hexadecimal id, unless it is gone, has moved or responds. Errors: ExitError. */
export async function removePredecessor(successor: Successor, id: string): Promise<void> {
  const { cluster, clock, peerUrl, print } = successor;
  const listing = waitFor(storeRetries(clock), () => cluster.memberList({ linearizable: true }, CALL));
  const { members } = await explainErrors(listing, 'cannot list the masters');
  const old = members.find(({ ID, peerURLs }) => ID.toString(16) === id && peerURLs.includes(peerUrl));
  if (old === undefined) return;
  if ((await leaderAsSeenBy(successor, old)) !== undefined)
    throw createFailure(`cannot join: the master ${formatMember(old)} is running, and has the address ${peerUrl}`);
  print(`removing ${formatMember(old)}, the earlier master at this address`);
  const removal = waitFor(storeRetries(clock), () => removeById(successor, old.ID));
  await explainErrors(removal, `cannot remove ${formatMember(old)}`);
}

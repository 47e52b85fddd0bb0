/** The order in which a member's components begin and end. */

import { StoreError } from '../base/store-error.ts';
import type { MemberContext } from './context.ts';

/** Connects to the peers, reports what the start has found, and fences the member if its database is damaged later. */
export function announceStart(context: MemberContext): void {
  const { member, events, opened, checkpointer } = context;
  events.setPeers();
  const { machine, raftState, repairedBytes, rebuilt, damage, loaded } = opened;
  if (repairedBytes > 0) events.report({ type: 'repaired', tornBytes: repairedBytes });
  if (rebuilt !== undefined) events.report({ type: 'rebuilt', ...rebuilt });
  const replayed = Math.max(0, raftState.hardState.commit - machine.applied);
  events.report({
    type: 'started',
    clusterId: member.clusterId,
    memberId: member.id,
    applied: machine.applied,
    replayed,
    fromCheckpoint: loaded.checkpoint !== undefined,
  });
  damage.listen((error) => {
    checkpointer.damaged();
    events.fence(error.message);
  });
}

/** Stops all components, and closes the member's files. Only a clean stop saves a checkpoint. */
export async function stopComponents(
  context: MemberContext,
  { isClean }: { readonly isClean: boolean },
): Promise<void> {
  const stopped = new StoreError('STOPPED');
  const { opened } = context;
  context.founding.stop();
  context.checkpointer.interrupt();
  const isDriven = context.driver.stop();
  context.proposals.failAll(stopped);
  context.reads.stop();
  context.watches.stop();
  if (isClean) await context.checkpointer.settle(isDriven);
  await Promise.all([isDriven, context.peers.close(), context.replica.stop(), context.founding.amended]);
  await context.repair.stop();
  await context.compactor.stop();
  await context.followerLog.stop();
  await context.reclaimer.stop();
  await context.snapshotSender.close();
  await context.snapshots.close();
  await context.scrubber.stop();
  await context.checkpointer.stop({ saves: isClean });
  await opened.wal.close().catch(() => undefined);
  await opened.backends.close().catch(() => undefined);
}

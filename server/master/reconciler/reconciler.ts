import { StoreError } from '../../../base/store-error.ts';
import type { Clock, Logger } from '../../../io/interfaces.ts';
import { every } from '../../../io/timers.ts';
import { initialCluster } from '../../membership/steps.ts';
import { followRotation, type RotatingMaster } from '../keys/reconciler.ts';
import { settleAbandonedJoin } from '../rollout/lock.ts';
import type { MasterRecord } from '../state/directory.ts';
import { createRecipient } from '../state/keys/sealing.ts';
import { MASTER_LIMITS } from '../state/limits.ts';

/** Work that a master repeats. `failure` is logged when it fails. */
export interface Task {
  readonly failure: string;
  run(): Promise<void>;
}

interface TaskIo {
  readonly clock: Clock;
  readonly logger: Logger & { readonly debug: Logger['info'] };
}

/** A running master, as its upkeep sees it. */
export interface Upkeep extends Omit<RotatingMaster, keyof TaskIo>, TaskIo {
  updateRecord(change: Partial<MasterRecord>): Promise<void>;
  /** Further tasks. All run in sequence, so each may take the join lock. */
  readonly tasks?: readonly Task[];
}

/**
 * Periodically records the other masters' URLs, undoes an abandoned join and follows a rotation of the shared keys. An
 * idle round reads only the member's memory. Returns a function that stops it.
 */
export function startUpkeep(master: Upkeep): () => void {
  const recipient = createRecipient();
  return repeatTasks(master, [
    { failure: 'cannot follow the members of the cluster', run: () => followMembers(master) },
    { failure: 'cannot follow the keys of the cluster', run: () => followRotation(master, recipient) },
    ...(master.tasks ?? []),
  ]);
}

/** Runs the tasks in sequence, now and periodically. After the returned function is called, no further task begins. */
export function repeatTasks({ clock, logger }: TaskIo, tasks: readonly Task[]): () => void {
  let isBusy = false;
  let isStopped = false;
  const reported = new Map<Task, string>();
  const report = (task: Task, error: unknown): void => {
    // The member reports the store's problems itself.
    const level = error instanceof StoreError || String(error) === reported.get(task) ? 'debug' : 'warn';
    logger[level]({ err: error }, task.failure);
    reported.set(task, String(error));
  };
  const runRound = async (): Promise<void> => {
    isBusy = true;
    for (const task of tasks) if (!isStopped) await task.run().catch((error: unknown) => report(task, error));
    isBusy = false;
  };
  const cancel = every(clock, MASTER_LIMITS.upkeepMs, () => isBusy || runRound());
  void runRound();
  return () => {
    isStopped = true;
    cancel();
  };
}

async function followMembers(master: Upkeep): Promise<void> {
  const { kv, clock, logger } = master;
  const { peerUrl, peers: before } = master.record();
  const { members } = await kv.memberList({ linearizable: false });
  const voters = members.filter(({ name, isLearner }) => !isLearner && name !== '');
  const peers = initialCluster(voters, 0n, '');
  // This also covers changes that other tools, such as etcdctl, make in the store.
  if (before !== undefined && before !== peers)
    await master.audit({ verb: 'put', path: 'masters', details: { before, after: peers } });
  await master.updateRecord({
    others: voters.filter(({ peerURLs }) => !peerURLs.includes(peerUrl)).flatMap(({ clientURLs }) => clientURLs),
    peers,
  });
  if (!members.some(({ isLearner }) => isLearner)) return;
  const abandoned = await settleAbandonedJoin(kv, peerUrl, clock);
  if (abandoned !== undefined) logger.warn({ peerUrl: abandoned }, 'undid the join of a master that stopped');
}

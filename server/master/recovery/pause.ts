/** Begins and ends the pause that `apiserver/controller-runner/operator-pause.ts` obeys. */

import { leaderKey } from '../../../apiserver/controller-runner/leadership.ts';
import type { RequestOp } from '../../../proto/gen/etcd.ts';
import { runAudited } from '../state/audit/queue.ts';
import type { MasterMachine } from '../state/directory.ts';
import { commit, deletionOf, StoreRecord } from '../state/store.ts';
import { onStore } from '../state/store-client.ts';

/** Exists while the controllers are paused. */
export const CONTROLLERS_PAUSE = new StoreRecord<object>('controllersPause');

/** Returns the writes that pause the controllers. The deletion fences a leader that is already running. */
export const pauseWrites = (storePrefix: string): readonly RequestOp[] => [
  CONTROLLERS_PAUSE.put({}),
  deletionOf(leaderKey(storePrefix)),
];

/** Runs `keelson controllers resume`, and returns the line to print. Errors: UsageError, ExitError. */
export function resumeControllers(machine: MasterMachine): Promise<string> {
  return onStore(machine, 'cannot resume the controllers', async (kv) => {
    if ((await CONTROLLERS_PAUSE.read(kv)).revision === 0) return 'The controllers are not paused.';
    const action = { verb: 'post', path: 'controllers/resume' } as const;
    await runAudited(machine, action, () => commit(kv, [CONTROLLERS_PAUSE.delete()]));
    return 'The controllers are resumed.';
  });
}

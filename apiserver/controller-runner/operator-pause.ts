/** The pause that an operator requests with a restore. It is a key in the store, so every later leader obeys it. */

import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { LeaderFence } from '../store/leader-fence.ts';
import { rangeOf } from '../store/range-request.ts';
import type { Controller } from './controller.ts';
import { CONTROLLER_LIMITS } from './limits.ts';
import { PAUSE_KEY } from './names.ts';

/** The controllers that start no work and delete nothing of a user's. Every other one pauses, including a new one. */
const KEEP_RUNNING: ReadonlySet<string> = new Set([
  // The API
  'api-availability',
  'api-service-registration',
  'flow-control',
  'kube-apiserver-serving-clustertrustbundle-publisher',
  'namespace-defaults',
  'role-aggregation',
  'service-repair',
  'storage-version-migrator',
  // Joining nodes. kubeadm rejects the name of a lost node until that is marked as not ready.
  'bootstrapsigner',
  'certificatesigningrequest-approving',
  'certificatesigningrequest-signing',
  'kubelet-serving-approving',
  'node-ipam',
  'node-lifecycle',
  // Traffic to the running Pods, which include webhooks
  'endpoints',
  'endpointslice',
  'endpointslicemirroring',
  // These stand in for kubelets.
  'simulated-nodes',
  'simulated-pods',
]);

/** Whether the operator has paused the controllers. */
export interface PauseState {
  readonly isPaused: boolean;
}

/** Returns the controllers that may run. */
export const runnable = (controllers: readonly Controller[], { isPaused }: PauseState): readonly Controller[] =>
  controllers.filter(({ name }) => !isPaused || KEEP_RUNNING.has(name));

/** Reports whether the controllers are paused. Errors: StoreError. */
export const readPause = async (kv: KvClient, call: CallOptions): Promise<boolean> =>
  (await kv.range(rangeOf({ key: PAUSE_KEY }), call)).kvs.length > 0;

type Stop = () => Promise<void>;

/** Applies the pause to a leader. A pause begins by deleting the leader's key, so only its end must be observed. */
export class OperatorPause {
  readonly #clock: Clock;
  #isPaused = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether this server leads paused controllers. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Starts the controllers, and starts them again when a pause ends. Errors: StoreError; those of `start`. */
  async lead({ kv, onLost }: LeaderFence, start: (state: PauseState) => Promise<Stop>): Promise<Stop> {
    const read = (): Promise<boolean> => readPause(kv, { timeoutMs: CONTROLLER_LIMITS.leadershipRenewMs });
    if (!(await read())) return start({ isPaused: false });
    const stopPaused = await start({ isPaused: true });
    const resigning = new AbortController();
    const { signal } = resigning;
    const resume = async (): Promise<Stop | undefined> => {
      this.#isPaused = true;
      do await sleep(this.#clock, CONTROLLER_LIMITS.leadershipAskMs, signal);
      while (!signal.aborted && (await read().catch(() => true)));
      this.#isPaused = false;
      await stopPaused();
      return signal.aborted ? undefined : start({ isPaused: false });
    };
    // The next leadership tries again, and reports a lasting failure.
    const resumed = resume().catch(() => void onLost());
    return async () => {
      resigning.abort();
      await (await resumed)?.();
    };
  }
}

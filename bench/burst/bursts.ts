import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { DaemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import { type Heal, starveCpu } from '../../test/kit/machine-faults.ts';
import { poll } from '../../test/kit/wait.ts';
import { Client } from '../envelope/client.ts';
import { ownUsageOf } from '../usage.ts';
import type { Command, KubeletsState } from './kubelet-process.ts';
import type { Master } from './master.ts';

const JOINING_AT_ONCE = 50;
/** Every Lease is renewed once before a burst begins. */
const SETTLE_MS = 12_000;
const POLL_MS = 250;
const DAEMON_SETS = '/apis/apps/v1/namespaces/default/daemonsets';

export interface BurstOptions {
  readonly bursts: readonly BurstName[];
  readonly nodes: number;
  readonly limitMs: number;
  /** The master's CPU quota during the bursts. Needs root. */
  readonly cores: number | undefined;
}

export interface Outcome {
  /** Infinite if the burst has not ended within the limit. */
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly dialsPerNode: number;
  readonly gapSeconds: number;
  readonly unready: number;
}

interface Cluster {
  readonly master: Master;
  readonly nodes: number;
  readonly admin: Client;
  ask(command: Command): Promise<KubeletsState>;
  restart(): Promise<void>;
}

/** A burst is over when all kubelets are connected, and `isDone` holds. */
interface Burst {
  begin(cluster: Cluster): Promise<unknown>;
  isDone?(cluster: Cluster): Promise<boolean>;
}

const BURSTS = {
  reconnect: { begin: ({ ask }) => ask({ type: 'disconnect' }) },
  relist: { begin: ({ ask }) => ask({ type: 'expire' }) },
  restart: { begin: ({ restart }) => restart() },
  rollout: {
    begin: ({ admin }) => {
      const labels = { app: 'agent' };
      const template = { metadata: { labels }, spec: { containers: [{ name: 'agent', image: 'agent' }] } };
      return admin.create(DAEMON_SETS, {
        metadata: { name: 'agent' },
        spec: { selector: { matchLabels: labels }, template },
      });
    },
    isDone: async ({ admin, nodes }) =>
      (await admin.read<DaemonSet>(`${DAEMON_SETS}/agent`))?.status.numberReady === nodes,
  },
} satisfies Record<string, Burst>;

export type BurstName = keyof typeof BURSTS;
export const BURST_NAMES = Object.keys(BURSTS) as readonly BurstName[];

/**
 * Starts a master, lets the kubelets join, and measures the bursts in turn. None follows one that has not ended.
 * Errors: Error if the kubelets cannot join.
 */
export async function measureBursts(master: Master, options: BurstOptions): Promise<ReadonlyMap<BurstName, Outcome>> {
  const { nodes, cores, limitMs } = options;
  const child = fork(new URL('./kubelet-process.js', import.meta.url));
  const admin = new Client([master.port]);
  let lift: Heal | undefined;
  const limit = async (): Promise<void> => {
    await lift?.();
    lift = cores === undefined ? undefined : await starveCpu(master.pids(), Math.round(100 * cores));
  };
  const ask = async (command: Command): Promise<KubeletsState> => {
    child.send(command);
    return (await once(child, 'message', { signal: AbortSignal.timeout(limitMs) }))[0];
  };
  const restart = (): Promise<void> => master.kill().then(master.start).then(limit);
  try {
    await master.start();
    for (let count = 0; count < nodes; count += JOINING_AT_ONCE)
      await ask({ type: 'add', count: Math.min(JOINING_AT_ONCE, nodes - count), port: master.port, ca: master.ca() });
    const haveJoined = async (): Promise<boolean> => (await ask({ type: 'report' })).connected === nodes;
    if (!(await poll(haveJoined, { timeoutMs: limitMs, everyMs: POLL_MS })))
      throw new Error('the kubelets did not join');
    await limit();
    const outcomes = new Map<BurstName, Outcome>();
    for (const name of options.bursts) {
      await pause(SETTLE_MS);
      const outcome = await measure({ master, nodes, admin, ask, restart }, BURSTS[name], limitMs);
      outcomes.set(name, outcome);
      if (!Number.isFinite(outcome.seconds)) break;
    }
    return outcomes;
  } finally {
    child.kill('SIGKILL');
    await master.kill();
    await Promise.all([lift?.(), admin.close()]);
  }
}

async function measure(cluster: Cluster, burst: Burst, limitMs: number): Promise<Outcome> {
  const { master, nodes, ask } = cluster;
  let state = await ask({ type: 'reset' });
  const { dials } = state;
  const before = new Map(master.pids().map((pid) => [pid, ownUsageOf([pid]).cpuSeconds]));
  const startMs = performance.now();
  await burst.begin(cluster);
  const isOver = async (): Promise<boolean> => {
    await pause(POLL_MS);
    state = await ask({ type: 'report' });
    return state.connected === nodes && ((await burst.isDone?.(cluster)) ?? true);
  };
  const hasEnded = await poll(isOver, { timeoutMs: limitMs, everyMs: 1 });
  return {
    seconds: hasEnded ? (performance.now() - startMs) / 1_000 : Number.POSITIVE_INFINITY,
    cpuSeconds: master.pids().reduce((sum, pid) => sum + ownUsageOf([pid]).cpuSeconds - (before.get(pid) ?? 0), 0),
    dialsPerNode: (state.dials - dials) / nodes,
    gapSeconds: state.gapMs / 1_000,
    unready: state.unready,
  };
}

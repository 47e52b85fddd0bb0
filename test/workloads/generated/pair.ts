import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { releaseFlag, startControllerManager, startScheduler } from '../../conformance/kube-components/kit.ts';
import { Cluster, temporaryFolder } from '../../kit/cluster.ts';
import { GRACE_MS } from './heartbeats.ts';
import { Outages } from './outages.ts';
import { Side } from './side.ts';

const TICK_MS = 600;
const GRACE = `--node-monitor-grace-period=${GRACE_MS}ms`;
const CLUSTER = ['--members=1', '--nodes=0', GRACE];
const REPLACED = '--controllers=*,-workloads,-garbage-collection,-namespace-defaults,-role-aggregation';
const COMPONENT = ['--leader-elect=false', '--kube-api-qps=1000', '--kube-api-burst=1000'];
const MANAGER = [
  GRACE,
  '--node-monitor-period=1s',
  '--pvclaimbinder-sync-period=3s',
  '--resource-quota-sync-period=5s',
  // Keelson has no such controller, and its annotation depends on the number of all nodes.
  '--controllers=*,-ttl-controller',
];

/** A cluster with Keelson's controllers and one with the real ones. Both have Keelson's API server. */
export interface Pair {
  readonly own: Side;
  readonly real: Side;
  readonly outages: Outages;
  /** Waits for the next tick of a clock that slows down when the machine is busy. */
  tick(): Promise<unknown>;
}

/** Runs `work` on a new pair of clusters. `managerFlags` are added to those of kube-controller-manager. */
export async function withPair<T>(work: (pair: Pair) => Promise<T>, managerFlags: readonly string[] = []): Promise<T> {
  const folder = await temporaryFolder();
  const cleanups: (() => unknown)[] = [folder.remove];
  const startSide = async (name: string, flags: readonly string[]): Promise<readonly [Side, Cluster]> => {
    const cluster = await Cluster.start(join(folder.path, name), [...CLUSTER, releaseFlag(), ...flags]);
    cleanups.push(() => cluster.stop());
    const side = new Side(cluster.endpoints.kubeconfig);
    cleanups.push(() => side.close());
    return [side, cluster];
  };
  try {
    const [real, cluster] = await startSide('real', [REPLACED]);
    const launch = async (start: typeof startScheduler, flags: readonly string[]): Promise<() => Promise<unknown>> => {
      const options = { contentType: 'application/vnd.kubernetes.protobuf', flags } as const;
      const program = await start(cluster, join(folder.path, start.name), options);
      const stop = (): Promise<unknown> => program.stop('SIGKILL');
      cleanups.push(stop);
      return stop;
    };
    const launchManager = () => launch(startControllerManager, [...COMPONENT, ...MANAGER, ...managerFlags]);
    let stopManager = await launchManager();
    await launch(startScheduler, COMPONENT);
    const [own] = await startSide('own', []);
    await Promise.all([own.start(), real.start()]);
    const tick = createTicker([own, real]);
    const outages = new Outages(async (unattended) => {
      await own.setPaused(true);
      // Keelson's controllers get a round trip of the real ones to notice the lease.
      await Promise.all([delay(TICK_MS), real.probe()]);
      await stopManager();
      await unattended();
      stopManager = await launchManager();
      await own.setPaused(false);
      await tick();
    });
    return await work({ own, real, outages, tick });
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup();
  }
}

function createTicker(sides: readonly Side[]): Pair['tick'] {
  let next: Promise<unknown> | undefined;
  return () => {
    next ??= Promise.all([delay(TICK_MS), ...sides.map((side) => side.probe())]).finally(() => {
      next = undefined;
    });
    return next;
  };
}

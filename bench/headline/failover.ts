import { FAULTS } from '../../chaos/cluster/site/faults.ts';
import { ControlPlane } from '../failover/control-plane.ts';
import { measureLoss, prepare } from '../failover/masters.ts';
import { measureOutage } from '../failover/writes.ts';
import { runTogether } from '../faults/compare.ts';
import type { SideName } from '../kube/servers.ts';
import { sidesAgainst, withSides } from '../servers.ts';
import { type Run, recorderOf } from './results.ts';

const SIGNALS = { 'leader killed': 'SIGKILL', 'leader frozen': 'SIGSTOP' } as const;

/** Measures how long writes stop when the leader of each store is killed or frozen. */
export function measureLostLeader(run: Run): Promise<void> {
  return withSides({ sides: sidesAgainst('etcd'), members: 3 }, async (sides) => {
    for (const [row, signal] of Object.entries(SIGNALS))
      for (const { name, store } of sides) {
        const gapsMs: number[] = [];
        while (gapsMs.length < run.scaled(3)) gapsMs.push((await measureOutage(store, signal)).gapMs);
        recorderOf(run, name)(row, 'ms', gapsMs);
      }
  });
}

/** Measures writes and scheduling when the leading master is killed. */
export function measureLostMaster(run: Run, side: SideName): Promise<void> {
  const record = recorderOf(run, side);
  return ControlPlane.use(side, { folder: run.folder }, async (plane) => {
    await prepare(plane);
    const { gapMs, schedulingMs } = await measureLoss(plane, 'SIGKILL');
    record('pause of writes', 'ms', [gapMs]);
    record('time until a new Pod has a node', 'ms', [schedulingMs]);
  });
}

/** Measures the named faults on both sides at the same time. */
export async function measureFaults(run: Run, names: readonly string[]): Promise<void> {
  const trials = FAULTS.filter(({ name }) => names.includes(name)).flatMap(({ name, text }) =>
    (['keelson', 'kubernetes'] as const).map((side) => ({ side, text, fault: name, seconds: 20, logs: undefined })),
  );
  const stalls = await runTogether(trials);
  for (const [i, { side, text }] of trials.entries()) {
    const worstMs = Math.max(...Object.values<number>(stalls[i] ?? {}));
    recorderOf(run, side)(text, 's', [Number.isFinite(worstMs) ? worstMs / 1000 : null]);
  }
}

import { FAULTS } from '../../chaos/cluster/site/faults.ts';
import { ControlPlane } from '../failover/control-plane.ts';
import { measureLoss, prepare } from '../failover/masters.ts';
import { measureOutage, type Outage } from '../failover/writes.ts';
import { runTogether } from '../faults/compare.ts';
import type { SideName } from '../kube/servers.ts';
import { sidesAgainst, withSides } from '../servers.ts';
import { type Run, recorderOf } from './results.ts';

/** The name of each row, its signal and its rounds. After a freeze, a random timeout decides etcd's figure. */
const LOSSES = [
  ['leader killed', 'SIGKILL', 3],
  ['leader frozen', 'SIGSTOP', 7],
] as const;

/** Measures how long writes stop when the leader is killed or frozen. The stores mostly wait, so both run at once. */
export function measureLostLeader(run: Run): Promise<void> {
  return withSides({ sides: sidesAgainst('etcd'), members: 3 }, async (sides) => {
    for (const [row, signal, rounds] of LOSSES) {
      const outages: (readonly Outage[])[] = [];
      while (outages.length < run.scaled(rounds))
        outages.push(await Promise.all(sides.map(({ store }) => measureOutage(store, signal))));
      for (const [i, { name }] of sides.entries())
        recorderOf(run, name)(
          row,
          'ms',
          outages.map((round) => round[i]?.gapMs ?? null),
        );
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

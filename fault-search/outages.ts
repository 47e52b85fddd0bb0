import type { ControlPlaneFault } from '../fault-injection/types.d.ts';
import type { Outage, Trigger } from './fault.ts';
import type { FaultContext } from './fault-context.ts';
import { RUNNER_LIMITS } from './limits.ts';

/** Schedules a fault of the control plane at a write. */
export function scheduleOutage(write: Trigger, outage: Outage, context: FaultContext): void {
  if (outage === 'restore') restore(write, context);
  else if (outage === 'restart' || outage === 'fill-disk') interrupt(write, { kind: outage, target: 'all' }, context);
  else interrupt(write, { kind: outage }, context);
}

function interrupt(write: Trigger, fault: ControlPlaneFault, context: FaultContext): void {
  const { fixture, at, background, begin } = context;
  at({ type: 'after', write }, async (request) => {
    begin(request);
    // The program's write is still in progress when the fault begins. The workload's gets its response.
    const delayed = write.by === 'workload' ? fixture.pause(RUNNER_LIMITS.pollMs) : Promise.resolve();
    const isLasting = fault.kind !== 'restart' && fault.kind !== 'compact';
    await new Promise<void>((respond) => {
      if (write.by === 'workload' || !isLasting) respond();
      background(() =>
        duringOutage(context, async () => {
          await delayed;
          const injected = await fixture.faults.inject(fault).finally(respond);
          if (isLasting) await fixture.pause(RUNNER_LIMITS.outageMs);
          await injected.heal();
        }),
      );
    });
  });
}

/** Returns the cluster to the middle of a step, unless that would also undo a write of the workload. */
function restore(write: Trigger, context: FaultContext): void {
  const { fixture, at, begin } = context;
  const { activity, faults, settings } = fixture;
  const workloadWrites = (): number => activity.writes.filter(({ by }) => by === 'workload').length;
  at({ type: 'after', write }, async () => {
    const known = workloadWrites();
    await fixture.exclusively(() => faults.inject({ kind: 'backup' }));
    at({ type: 'settled', step: write.step }, async () => {
      if (workloadWrites() > known) return;
      begin();
      const sinceMs = fixture.timeline.now();
      await duringOutage(context, () => faults.inject({ kind: 'restore' }));
      await fixture.until(
        () => [...activity.watchedAtMs.values()].every((atMs) => atMs > sinceMs),
        settings.recoveryMs / 3,
      );
    });
  });
}

/** Runs one outage at a time, and waits until the control plane serves again. */
function duringOutage({ fixture, expectExits }: FaultContext, work: () => Promise<unknown>): Promise<void> {
  // A leader that cannot renew its lease should exit, and a program may give up if it cannot connect at its start.
  expectExits(({ name, isConnected }) => !isConnected || fixture.leadership.usesLease(name));
  return fixture.exclusively(async () => {
    const endBar = fixture.timeline.begin(
      { kind: 'process', source: 'fault', text: 'the outage begins' },
      'paused',
      'outage',
    );
    await work();
    await fixture.faults.ready();
    fixture.observer.reconnect();
    await fixture.observer.catchUp();
    endBar();
    fixture.timeline.add({ kind: 'process', source: 'fault', text: 'the control plane serves again' });
  });
}

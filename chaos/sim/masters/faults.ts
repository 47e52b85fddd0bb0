import { MASTER_LIMITS } from '../../../server/master/state/limits.ts';
import { network } from '../../faults/network.ts';
import { power } from '../../faults/power.ts';
import { process } from '../../faults/process.ts';
import type { SimMember } from '../sim-member.ts';
import type { Site } from './site.ts';

/** The longest fault outlasts the lease of the masters' lock. */
export const LONGEST_FAULT_MS = 2 * MASTER_LIMITS.lockSeconds * 1000;

/** Injects one fault at a time and heals it, so that protocols that need every master advance in between. */
export async function runFaults(site: Site): Promise<void> {
  const { world, prng } = site;
  for (;;) {
    await world.clock.sleep(world.plan.faultPauseMs * prng.unit());
    if (world.isOver) return;
    const what = prng.pick(prng.pick([network, process, power]).faults)(world, prng);
    if (what !== undefined) world.noteFault(what);
    await site.sleepUpTo(LONGEST_FAULT_MS);
    world.heal();
  }
}

/** Cuts a machine off for a while. */
export function isolate({ world, prng }: Site, machine: SimMember): void {
  world.network.partition(
    [machine.name],
    world.members.map(({ name }) => name),
  );
  world.clock.after(LONGEST_FAULT_MS * prng.unit(), () => world.network.heal());
}

/** Decides whether a step of a protocol meets a fault. */
export const drawStepFault = ({ world, prng, stepFaults }: Site, weight = 1): boolean =>
  !world.isOver && prng.chance(stepFaults * weight);

/** Sometimes injects a fault at a step of a protocol. Faults at random times rarely fall between two steps. */
export function disturbStep(
  site: Site,
  machine: SimMember,
  step: { readonly name: string; readonly weight: number },
): void {
  if (!drawStepFault(site, step.weight)) return;
  const { world, prng } = site;
  const faults = {
    kill: () => machine.crash('process'),
    'cut the power of': () => machine.crash('power'),
    'soon cut the power of': () => machine.disk.tripIn(prng.between(1, 80), () => machine.crash('power')),
    pause: () => {
      machine.pause();
      world.clock.after(LONGEST_FAULT_MS * prng.unit(), () => machine.resume());
    },
    'isolate and kill': () => {
      faults.isolate();
      faults.kill();
    },
    isolate: () => isolate(site, machine),
  };
  const [what, inject] = prng.pick(Object.entries(faults));
  world.noteFault(`${what} ${machine.name} at ${step.name}`);
  inject();
}

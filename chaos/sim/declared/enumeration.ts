/** Plays every sequence of steps up to a length, and continues only from states that are new. */

import { World } from '../world.ts';
import { INSTALLATIONS, playSequence, type State } from './sequence.ts';

const LONGEST_SEQUENCE_MS = 3_600_000;

/** Plays the plan's script, or else all sequences that have at most as many steps as the seed says. */
export async function enumerateSequences(world: World): Promise<void> {
  const { script, seed: depth } = world.plan;
  if (script !== undefined) return void (await playIn(world, script.split(','), () => true));
  const seen = new Set<string>();
  const isNew = (key: string): boolean => !seen.has(key);
  let sequences: readonly (readonly string[])[] = INSTALLATIONS.map((name) => [name]);
  for (let length = 0; length <= depth; length++) {
    const longer: (readonly string[])[] = [];
    for (const steps of sequences) {
      const own = new World({ ...world.plan, seed: 1 });
      const state = await playIn(own, steps, isNew);
      own.stop();
      for (const { text } of own.violations.all.slice(0, 1))
        world.violations.push(`--seed 1 --script ${steps.join()}: ${text}`);
      if (state === undefined || own.isBroken || seen.has(state.key)) continue;
      seen.add(state.key);
      longer.push(...state.next.map((name) => [...steps, name]));
    }
    world.note(() => `length ${length}: ${sequences.length} sequences, ${seen.size} states so far`);
    if (world.isBroken) return;
    sequences = longer;
  }
}

async function playIn(
  world: World,
  steps: readonly string[],
  isNew: (key: string) => boolean,
): Promise<State | undefined> {
  let state: State | undefined;
  playSequence(world, steps, isNew).then(
    (reached) => {
      state = reached;
    },
    (error: Error) => world.violations.push(`the run broke: ${error.stack}`),
  );
  const isDone = (): boolean => state !== undefined || world.isBroken;
  if (!(await world.clock.runUntil(isDone, LONGEST_SEQUENCE_MS))) world.violations.push('the steps did not end');
  return state;
}

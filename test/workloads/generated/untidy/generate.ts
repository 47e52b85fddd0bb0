import { Prng } from '../../../../base/prng.ts';
import { Draw, type Family } from '../families/draw.ts';
import { FAMILIES } from '../generate.ts';
import type { Scenario, Write } from '../steps.ts';
import { DISTURBANCES } from './disturbances.ts';
import { accounts, autoscaled, clusterObjects, devices, ephemeralVolumes } from './families.ts';

// The Pods of this family compete for nodes, so its outcome is a race when they are restored together.
const { scheduling: _, ...ORDERLY } = FAMILIES;

export const UNTIDY_FAMILIES = { ...ORDERLY, accounts, clusterObjects, autoscaled, ephemeralVolumes, devices };

/**
 * Returns a scenario that has some history, is disturbed, and then goes on. Families and disturbances take turns. Their
 * counts have no common divisor, so each pair occurs.
 */
export function generateUntidy(seed: number, number: number): Scenario {
  const [family, plan] = inTurn<[string, Family]>(Object.entries(UNTIDY_FAMILIES), number);
  const draw = new Draw(new Prng(new Prng(seed).uint32() + number), `u${number}x`);
  const { setup, moves } = plan(draw);
  // Failures of nodes take long, and have their own scenarios.
  const drawChanges = (length: number): readonly (readonly Write[])[] =>
    Array.from({ length }, () => [draw.one(...moves)()].flat()).filter(([first]) => first?.kind !== 'nodes');
  const history = [...setup, ...drawChanges(draw.between(0, 2))];
  const disturbance = { ...inTurn(DISTURBANCES, number)(draw), before: history.length };
  const steps = [...history, [], ...drawChanges(2)].map((writes) => ({ writes, rounds: 12 }));
  return { family, namespace: draw.namespace, steps, disturbance };
}

const inTurn = <T>(choices: readonly T[], number: number): T => choices[number % choices.length] as T;

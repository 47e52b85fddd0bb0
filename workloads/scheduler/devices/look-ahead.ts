import type { Features } from '../../../apiserver/scheme/features.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { claimLabel, constrainsAll, isShared } from './alternatives.ts';
import type { Assignment, Choice } from './assignment.ts';
import type { Budget } from './budget.ts';
import type { Constraint } from './constraints.ts';
import { type Demand, type Demands, MAX_DEVICES_PER_CLAIM } from './demands.ts';
import { canMatch } from './matching.ts';
import { type Amounts, deviceId } from './offers.ts';

/** A request needs at least `count` of these choices, each of which is possible by itself. */
interface Need {
  readonly count: number;
  readonly choices: readonly Choice[];
}

interface State {
  readonly assignment: Assignment;
  readonly budget: Budget;
  readonly features: Features;
}

/** Something that choices compete for, and how many choices like a given one it can serve. */
interface Slot {
  readonly key: unknown;
  readonly size: number;
}

const UNLIMITED: Slot = { key: undefined, size: Number.POSITIVE_INFINITY };

/**
 * Checks necessary conditions for the remaining requests in polynomial time: false proves a dead end. It stops before
 * a request that may cause an error, so that skipping a branch hides none.
 */
export function mayFit(requests: Demands, state: State): boolean {
  const needs: Need[] = [];
  for (const demands of requests) {
    const alternatives = demands.map((demand) => needOf(demand, state));
    if (!alternatives.every((need) => need !== undefined)) break;
    const viable = alternatives.filter((need) => need.count <= need.choices.length && areCompatible([need], state));
    if (viable.length === 0) return false;
    const count = Math.min(...viable.map((need) => need.count));
    needs.push({ count, choices: viable.flatMap((need) => need.choices) });
  }
  return needs.length <= 1 || areCompatible(needs, state);
}

/** Returns undefined if the demand may cause an error. */
function needOf({ alternative, count, candidates, start }: Demand, { assignment }: State): Need | undefined {
  if (constrainsAll(alternative)) return undefined;
  const choices: Choice[] = [];
  for (const candidate of candidates.slice(start)) {
    const choice = assignment.consider(alternative, candidate);
    if (choice?.type === 'choice') choices.push(choice);
    else if (choice !== undefined) return undefined;
  }
  return { count, choices };
}

function areCompatible(needs: readonly Need[], state: State): boolean {
  for (const [claim, own] of groupBy(needs, ({ choices }) => choices[0]?.alternative.claim))
    if (claim && own.reduce((sum, { count }) => sum + count, state.assignment.sizeOf(claim)) > MAX_DEVICES_PER_CLAIM)
      return false;
  const constraints = new Set(needs.flatMap(({ choices }) => choices[0]?.alternative.constraints ?? []));
  return haveDevices(needs, state) && [...constraints].every((constraint) => mayMeet(constraint, needs, state));
}

function mayMeet(constraint: Constraint, needs: readonly Need[], state: State): boolean {
  const valuesOf = ({ candidate }: Choice): readonly string[] => constraint.valuesOf(candidate.offer);
  const bound = needs.filter(({ choices }) => choices.every((one) => one.alternative.constraints.includes(constraint)));
  // Disjoint lists have different first values.
  if (constraint.type === 'distinct') return haveSlots(bound, (one) => ({ key: valuesOf(one)[0], size: 1 }), state);
  const others = needs.filter((need) => !bound.includes(need));
  const grouped = bound.map(({ count, choices }) => {
    const pairs = choices.flatMap((choice) => valuesOf(choice).map((value) => ({ value, choice })));
    return { count, byValue: groupBy(pairs, ({ value }) => value) };
  });
  if (grouped[0] === undefined) return true;
  return [...grouped[0].byValue.keys()].some((value) => {
    const narrowed = grouped.map(({ count, byValue }) => ({
      count,
      choices: (byValue.get(value) ?? []).map(({ choice }) => choice),
    }));
    return (
      narrowed.every(({ count, choices }) => count <= choices.length) && haveDevices([...narrowed, ...others], state)
    );
  });
}

function haveDevices(needs: readonly Need[], state: State): boolean {
  const hasCounters = needs.some(({ choices }) => choices.some(({ candidate }) => candidate.offer.consumes.size > 0));
  if (hasCounters && !haveSlots(needs, (choice) => counterSlot(choice, state), state)) return false;
  const hasAdmin = needs.some(({ choices }) => choices[0]?.alternative.request.adminAccess);
  if (hasAdmin && !haveSlots(needs, (choice) => claimSlot(choice, state), state)) return false;
  return haveSlots(needs, (choice) => deviceSlot(choice, state), state);
}

/** Returns the device itself, or its scarcest capacity if it is shared. */
function deviceSlot({ alternative, candidate, share }: Choice, { assignment }: State): Slot {
  if (alternative.request.adminAccess) return UNLIMITED;
  if (share === undefined) return { key: candidate, size: 1 };
  const { key, size } = scarcest(share.amounts, (name) => assignment.capacityLeft(candidate, name));
  return { key: `${deviceId(candidate.offer)} ${key}`, size };
}

/** Admin access competes for a device only within its claim. */
function claimSlot({ alternative, candidate: { offer } }: Choice, { features }: State): Slot {
  return isShared(offer, features)
    ? UNLIMITED
    : { key: `${claimLabel(alternative.claim)} ${deviceId(offer)}`, size: 1 };
}

function counterSlot({ alternative, candidate, share }: Choice, { assignment }: State): Slot {
  if (alternative.request.adminAccess || share !== undefined) return UNLIMITED;
  return scarcest(candidate.offer.consumes, (name) => assignment.counterLeft(candidate, name));
}

function scarcest(amounts: Amounts, leftOf: (name: string) => bigint): Slot {
  let slot = UNLIMITED;
  for (const [key, amount] of amounts) {
    const size = amount > 0n ? Number(leftOf(key) / amount) : UNLIMITED.size;
    if (size < slot.size) slot = { key, size };
  }
  return slot;
}

/** A slot counts with the size that it has for its smallest consumer, which can only overestimate it. */
function haveSlots(needs: readonly Need[], slotOf: (choice: Choice) => Slot, { budget }: State): boolean {
  const sizes = new Map<unknown, number>();
  const consumers = needs.map(({ count, choices }) => {
    const slots = choices.map(slotOf);
    for (const { key, size } of slots) {
      budget.step();
      sizes.set(key, Math.max(size, sizes.get(key) ?? 0));
    }
    return { count, keys: slots.map(({ key }) => key) };
  });
  return canMatch(consumers, sizes, budget);
}

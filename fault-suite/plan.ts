import { FAULT_KINDS, type Fault, type FaultKind, type SeenWrite, seriesOf } from './fault.ts';
import { SUITE_LIMITS } from './limits.ts';

/** Returns the faults for the writes of a run without faults. A test in which no controller wrote gets none. */
export function planFaults(writes: readonly SeenWrite[]): Fault[] {
  const tests = new Set(writes.filter(({ sender }) => sender === 'controller').map(({ test }) => test));
  const lengths = new Map(writes.map((write) => [seriesOf(write), write.nth]));
  const countSite = counter();
  const countBreak = counter();
  return writes.flatMap((write) => {
    const { isConditional, isWatched, ...place } = write;
    const { test, sender, verb, resource, nth, site } = place;
    if (!tests.has(test)) return [];
    const isNewSite = countSite(`${site} ${seriesOf(write)}`) === 1;
    const isAtEdge = nth <= SUITE_LIMITS.firstWrites || nth === lengths.get(seriesOf(write));
    const isChosen = sender === 'controller' && (isNewSite || isAtEdge);
    // A new list reports a created object as its event would have.
    const isWorthLosing = isWatched && nth === 1 && (sender === 'controller' || verb !== 'create');
    const applies: Record<FaultKind, boolean> = {
      'failed-write': isChosen,
      'lost-response': isChosen,
      conflict: isChosen && isConditional,
      'late-watch': isChosen && isWatched && isNewSite,
      'broken-watch': isWorthLosing && countBreak(`${sender} ${verb} ${resource}`) <= SUITE_LIMITS.testsPerBrokenWatch,
    };
    return FAULT_KINDS.filter((kind) => applies[kind]).map((kind) => ({ kind, ...place }));
  });
}

/** Returns a function that returns how often it has been called with a key. */
export function counter(): (key: string) => number {
  const counts = new Map<string, number>();
  return (key) => {
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count;
  };
}

import { type Fault, lineOf, type SeenWrite, SUITE_KINDS, type SuiteKind, seriesOf } from './fault.ts';
import { SUITE_LIMITS } from './limits.ts';

/**
 * Returns the faults for the writes of a run without faults. A test in which no controller wrote gets none.
 *
 * The faults at the only write of a reconcile come first. Any other write causes a watch event and so a further
 * reconcile, which repairs a dropped error before a test can see it.
 */
export function planFaults(writes: readonly (SeenWrite & Pick<Fault, 'caller'>)[], all = writes): Fault[] {
  const tests = new Set(writes.filter(({ sender }) => sender === 'controller').map(({ test }) => test));
  const lengths = new Map(writes.map((write) => [seriesOf(write), write.nth]));
  const countReconcile = counter();
  const reconcileSizes = new Map(all.map(({ reconcile }) => [reconcile, countReconcile(reconcile)]));
  const countLine = counter();
  const countSeries = counter();
  const countBreak = counter();
  const planned = writes.flatMap((write) => {
    const { isConditional, isWatched, stack: _, reconcile, ...place } = write;
    const { test, sender, verb, resource, nth } = place;
    if (!tests.has(test)) return [];
    const isNewLine = countLine(`${lineOf(write)} ${seriesOf(write)}`) === 1;
    const position = countSeries(seriesOf(write));
    const isAtEdge = position <= SUITE_LIMITS.firstWrites || nth === lengths.get(seriesOf(write));
    const isChosen = sender === 'controller' && (isNewLine || isAtEdge);
    // A new list reports a created object as its event would have.
    const isWorthLosing = isWatched && position === 1 && (sender === 'controller' || verb !== 'create');
    const applies: Record<SuiteKind, boolean> = {
      error: isChosen,
      'lose-response': isChosen,
      conflict: isChosen && isConditional,
      'delay-watch': isChosen && isWatched && isNewLine,
      'expire-watch': isWorthLosing && countBreak(`${sender} ${verb} ${resource}`) <= SUITE_LIMITS.testsPerBrokenWatch,
    };
    const isAlone = reconcileSizes.get(reconcile) === 1;
    return SUITE_KINDS.filter((kind) => applies[kind]).map((kind) => ({ fault: { kind, ...place }, isAlone }));
  });
  return planned.sort((a, b) => Number(b.isAlone) - Number(a.isAlone)).map(({ fault }) => fault);
}

/**
 * Returns one fault for each line that these faults have, all of one kind. Of a line's faults, it takes the first one
 * whose test can take another fault.
 */
export function oncePerLine(faults: readonly Fault[]): Fault[] {
  const kind = SUITE_KINDS.find((one) => faults.some((fault) => fault.kind === one));
  const chosen = new Map<string, Fault>();
  const countInTest = counter();
  for (const fault of faults)
    if (fault.kind === kind && !chosen.has(lineOf(fault)) && countInTest(fault.test) <= SUITE_LIMITS.faultsPerTest)
      chosen.set(lineOf(fault), fault);
  return [...chosen.values()];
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

import { type Change, changedLineOf, contains } from './change.ts';
import type { Fault, SeenWrite } from './fault.ts';
import { planFaults } from './plan.ts';
import { shorten } from './source-lines.ts';
import type { Omissions } from './verdict.ts';

/** Returns the writes that a changed function sent or caused. */
export function writesOfChange(change: Change, writes: readonly SeenWrite[]): (SeenWrite & Pick<Fault, 'caller'>)[] {
  const place = placerFor(change);
  return writes.flatMap((write) => place(write) ?? []);
}

/** Returns the function that adds its `caller` to a write of the change, and returns undefined for any other. */
export function placerFor(change: Change) {
  // Equal stacks are one array.
  const lines = new Map<readonly string[], string | undefined>();
  return <T extends Pick<SeenWrite, 'site' | 'stack'>>(write: T): (T & Pick<Fault, 'caller'>) | undefined => {
    if (!lines.has(write.stack)) lines.set(write.stack, changedLineOf(change, write.stack));
    const line = lines.get(write.stack);
    if (line === undefined) return undefined;
    return shorten(line) === write.site ? write : { ...write, caller: shorten(line) };
  };
}

/** Returns what a search of the change leaves out, given each searched suite's writes and the other suites' names. */
export function omissionsOf(
  change: Change,
  searched: readonly (readonly SeenWrite[])[],
  suites: readonly string[],
): Omissions {
  const writes = searched.flat();
  const stacks = [...new Set(writes.map(({ stack }) => stack))];
  const changed = new Set(stacks.filter((stack) => changedLineOf(change, stack) !== undefined));
  const others = searched.flatMap((all) => planFaults(all.filter(({ stack }) => !changed.has(stack))));
  const frames = [...new Set(stacks.flat())];
  const isOfTests = ({ file }: { readonly file: string }): boolean => file.endsWith('_test.go');
  const idle = change.functions.filter((one) => !isOfTests(one) && !frames.some((frame) => contains(one, frame)));
  return {
    since: change.since,
    changedFunctions: change.functions.length,
    functionsWithoutWrite: idle.map(({ name, file, firstLine }) => `${name} (${file}:${firstLine})`),
    faults: others.length,
    lines: new Set(others.map(({ site }) => site).filter(Boolean)).size,
    suites,
    // A search in which no controller wrote at all is an error, as it is without a change.
    touchesNoWrite: changed.size === 0 && (change.functions.length === 0 || others.length + suites.length > 0),
  };
}

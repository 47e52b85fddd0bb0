import { isFatal, type SampleBaseline } from './baseline.ts';
import { INIT_LIMITS } from './limits.ts';
import { type Reaction, type Wait, withProbeRun } from './probe-run.ts';
import type { Session } from './session.ts';
import { type Variation, varied } from './variations.ts';
import { commandsOf } from './workload.ts';

/** How the program's work with a group of variations differs from that with the unchanged sample. */
export interface Outcome {
  /** The further kinds of writes when the sample is created, when the group is reverted and set, and on deletion. */
  readonly created: readonly string[];
  readonly changed: readonly string[];
  readonly deleted: readonly string[];
  /** The usual creations that did not occur. The group may have hidden the effects of some of its members. */
  readonly lacking: readonly string[];
  /** Whether setting the group creates objects. */
  readonly grows: boolean;
  /** Whether an update was rejected although the creation was not. */
  readonly isImmutable: boolean;
  readonly problem: Reaction['problem'];
}

const isCreation = (write: string): boolean => write.startsWith('create ');

/** Returns the items of a list that another lacks. */
export const except = (items: readonly string[], others: readonly string[]): readonly string[] =>
  items.filter((item) => !others.includes(item));

/** Returns a wait that is short once the program has made the expected writes. */
export function waitFor(expected: readonly string[], { gapMs }: SampleBaseline): Wait {
  const { quietMs } = INIT_LIMITS;
  return (writes) => (except(expected, writes).length === 0 ? quietMs : 2 * quietMs + gapMs);
}

/** Creates the sample with a group of variations, reverts and sets them, and deletes it. Errors: as for `withProbeRun`. */
export function probe(
  group: readonly Variation[],
  {
    baseline,
    session,
    signal,
  }: { readonly baseline: SampleBaseline; readonly session: Session; readonly signal: AbortSignal },
): Promise<Outcome> {
  const { environment, known, creation: usual, deletion: cleanup, gapMs } = baseline;
  const { first, change, remove } = commandsOf(environment);
  const [on, off] = [varied(environment.sample.object, group), varied(environment.sample.object, group, 'original')];
  const expected = usual.writes.filter(isCreation);
  const wait: Wait = () => INIT_LIMITS.quietMs + gapMs;
  return withProbeRun(session.settingsOf(environment), { known, signal }, async (run) => {
    const creation = await run.step(first(on), waitFor(expected, baseline));
    const changes = creation.problem === undefined && !group.some(({ isFixed }) => isFixed);
    const reverted = changes ? await run.step(change(on, off), wait) : undefined;
    const set = reverted && !reverted.problem ? await run.step(change(off, on), wait) : undefined;
    const isImmutable = [reverted, set].some((one) => one?.problem?.type === 'rejected');
    const problem = creation.problem ?? (isImmutable ? undefined : (reverted?.problem ?? set?.problem));
    const deletion = problem || isFatal(cleanup) ? undefined : await run.step(remove, wait);
    const changed = isImmutable ? [] : [...(reverted?.writes ?? []), ...(set?.writes ?? [])];
    return {
      created: except(creation.writes.filter(isCreation), expected),
      changed: except([...new Set(changed)], expected),
      deleted: except(deletion?.writes ?? [], cleanup?.writes ?? []),
      lacking: except(expected, creation.writes),
      grows: set?.writes.some(isCreation) ?? false,
      isImmutable,
      problem: problem ?? deletion?.problem,
    };
  });
}

import { isDeepStrictEqual } from 'node:util';
import { isError } from '../exercise.ts';
import type { Snapshot } from '../state/entry.ts';
import { INIT_LIMITS } from './limits.ts';
import { type KnownBehavior, type Reaction, withProbeRun } from './probe-run.ts';
import { sortBy } from './project.ts';
import { operandsIn, type Remedy, remediesFor } from './remedies.ts';
import { inParallel, type Session } from './session.ts';
import { varied } from './variations.ts';
import { commandsOf, type Environment, likelyUses } from './workload.ts';

/** What the program does with the unchanged sample in an environment. */
export interface SampleBaseline {
  readonly environment: Environment;
  readonly known: KnownBehavior;
  /** The reaction to the companions and the sample. */
  readonly creation: Reaction;
  /** Whether the sample added no write to those for its companions. */
  readonly isIdle: boolean;
  /** The reaction to the likeliest variation, if there is one. */
  readonly change: Reaction | undefined;
  readonly deletion: Reaction | undefined;
  /** The program's longest pause. */
  readonly gapMs: number;
  /** A Pod that does not start, and why. */
  readonly stuckPod: string | undefined;
  /** The objects that the program created for the sample. */
  readonly children: Snapshot;
  /** The last error that the program logged or received. */
  readonly lastError: string | undefined;
  readonly remedies: readonly Remedy[];
}

/**
 * Returns the environment in which the program gets furthest, and the flaws of the other samples. Those, and remedies,
 * are tried only if the first one has a flaw. Errors: CannotTest if the program does not start.
 */
export async function findBaseline(
  [first, ...others]: readonly [Environment, ...Environment[]],
  session: Session,
): Promise<{ readonly baseline: SampleBaseline; readonly rejected: readonly string[] }> {
  let best = await tryEnvironment(first, session, session.until(1));
  const [early, late] = [session.until(INIT_LIMITS.environmentShare), session.until(1)];
  const untried = [...others];
  const tried = [best];
  for (let last: SampleBaseline | undefined; flawOf(best) !== undefined; ) {
    // Variations are worthless without a usable sample, so it may take their time.
    const signal = isUsable(best) ? early : late;
    if (signal.aborted) break;
    // Another sample is larger, or needs more from its environment, so remedies come first, unless a companion has
    // shown that the program works.
    const hasBetter = best.isIdle && best.creation.writes.length > 0 && untried.length > 0;
    const isNew: boolean = best !== last && best.remedies.length > 0 && !hasBetter;
    const candidates = isNew
      ? best.remedies.map((remedy) => ({ ...best.environment, ...remedy }))
      : untried.splice(0, INIT_LIMITS.samplesAtOnce);
    if (candidates.length === 0) break;
    if (isNew) last = best;
    session.report(`trying other ${isNew ? 'setups' : 'samples'}, because ${flawOf(best)}`);
    const results = new Map<Environment, SampleBaseline>();
    const queue = [...candidates];
    await inParallel(
      () => queue.shift(),
      { session, signal },
      async (environment) => {
        results.set(environment, await tryEnvironment(environment, session, signal));
      },
    );
    tried.push(...candidates.flatMap((one) => results.get(one) ?? []));
    best = sortBy(tried, drawbacksOf)[0] ?? best;
    // A lesser flaw is not worth the time of further samples.
    if (!isNew && isUsable(best)) untried.length = 0;
  }
  const flaws = new Map(
    sortBy(tried, drawbacksOf)
      .toReversed()
      .map((one) => [one.environment.sample, flawOf(one)]),
  );
  for (const { sample } of isUsable(best) ? [] : others)
    if (!flaws.has(sample)) flaws.set(sample, 'not tried; raise --timeout, or name it with --sample');
  flaws.delete(best.environment.sample);
  return { baseline: best, rejected: [...flaws].flatMap(([{ file }, flaw]) => (flaw ? `${file.path}: ${flaw}` : [])) };
}

/** Reports whether the program acts on the sample, and its Pods start. */
export const isUsable = ({ creation, isIdle, stuckPod }: SampleBaseline): boolean =>
  !isFatal(creation) && !isIdle && stuckPod === undefined;

/** Describes the first sign that the program did not get through its work. */
export function flawOf(baseline: SampleBaseline): string | undefined {
  const { creation, change, deletion, isIdle, stuckPod } = baseline;
  const { problem } = [creation, deletion].find((one) => one?.problem) ?? {};
  if (problem !== undefined) return `${PROBLEMS[problem.type]}: ${problem.text.slice(0, INIT_LIMITS.shownLength)}`;
  if (isIdle) return explainIdleness(baseline);
  if (stuckPod !== undefined) return `${PROBLEMS.pending}: ${stuckPod.slice(0, INIT_LIMITS.shownLength)}`;
  return change?.writes.length === 0 && change.problem?.type !== 'rejected'
    ? 'the program does not react to a change of the sample'
    : undefined;
}

function explainIdleness({ environment: { project, sample }, lastError }: SampleBaseline): string {
  if (project.objects.some((object) => isDeepStrictEqual(object, sample.written)))
    return 'the first step does nothing, because --deploy already creates the sample; name only the files of the operator';
  const cause = lastError === undefined ? '' : `; its last error: ${lastError.slice(0, INIT_LIMITS.shownLength)}`;
  return `the program creates nothing for the sample${cause}`;
}

const PROBLEMS = {
  rejected: 'a step fails',
  stuck: 'a step fails',
  exited: 'the program exits',
  failing: 'the program keeps failing',
  pending: 'Pods do not start',
};

/** Reports whether a step has failed, so that a test with it would have no verdict. */
export const isFatal = (reaction: Reaction | undefined): boolean =>
  reaction === undefined || (reaction.problem !== undefined && reaction.problem.type !== 'failing');

const drawbacksOf = ({
  creation,
  change,
  deletion,
  isIdle,
  stuckPod,
}: SampleBaseline): readonly (number | boolean)[] => [
  isFatal(creation),
  isIdle,
  stuckPod !== undefined,
  !change?.writes.length,
  isFatal(deletion),
  creation.problem !== undefined,
  -creation.writes.length,
];

function tryEnvironment(environment: Environment, session: Session, signal: AbortSignal): Promise<SampleBaseline> {
  const { object } = environment.sample;
  const commands = commandsOf(environment);
  const { quietMs } = INIT_LIMITS;
  return withProbeRun(session.settingsOf(environment), { signal }, async (run) => {
    const { observer, redactor, timeline } = run.fixture;
    const longMs = Math.max(2 * quietMs, session.podWaitMs);
    const prior = commands.prepare === '' ? undefined : await run.step(commands.prepare, () => 2 * quietMs);
    const own =
      prior && isFatal(prior)
        ? prior
        : await run.step(commands.create(object), () =>
            operandsIn(observer.snapshot(), environment).length > 0 && !run.isFailing && !run.stuckPod
              ? longMs
              : 2 * quietMs,
          );
    const creation = prior === undefined ? own : combine(prior, own);
    const { stuckPod, children } = run;
    const remedies = remediesFor(environment, run.fixture);
    const step = (command: string): Promise<Reaction> | undefined =>
      isFatal(creation) ? undefined : run.step(command, () => 2 * quietMs + creation.gapMs);
    const [likely] = likelyUses(environment.sample);
    const change = likely && (await step(commands.change(object, varied(object, [likely.variation]))));
    const deletion = await step(commands.remove);
    const reactions = [creation, change, deletion].flatMap((one) => one ?? []);
    return {
      environment,
      known: {
        watches: run.watches,
        hasStuckPods: stuckPod !== undefined,
        errors: [...creation.errors, ...(deletion?.errors ?? [])],
      },
      creation,
      isIdle: creation.writes.length === (prior?.writes.length ?? 0),
      change,
      deletion,
      gapMs: Math.max(...reactions.map(({ gapMs }) => gapMs)),
      stuckPod,
      children,
      lastError: timeline.masked(redactor.text).lines.findLast(isError)?.text,
      remedies,
    };
  });
}

/** Only the later problem counts, because a companion may fail until the sample exists. */
const combine = (earlier: Reaction, later: Reaction): Reaction => ({
  writes: [...new Set([...earlier.writes, ...later.writes])],
  gapMs: Math.max(earlier.gapMs, later.gapMs),
  errors: [...new Set([...earlier.errors, ...later.errors])],
  problem: later.problem,
});

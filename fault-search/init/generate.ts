import { CannotTest } from '../finding.ts';
import { findBaseline, flawOf, isFatal, type SampleBaseline } from './baseline.ts';
import { type Dropped, Exploration } from './exploration.ts';
import { INIT_LIMITS } from './limits.ts';
import { probe, waitFor } from './probe.ts';
import { type Reaction, withProbeRun } from './probe-run.ts';
import { inParallel, type Session } from './session.ts';
import { describeVariation, type Variation } from './variations.ts';
import { type Environment, likelyUses, type Scenario, scenariosOf, type Use } from './workload.ts';

/** A workload, and how it was found. */
export interface GeneratedWorkload {
  readonly baseline: SampleBaseline;
  readonly scenarios: readonly Scenario[];
  readonly tried: number;
  readonly dropped: readonly Dropped[];
  readonly unreached: readonly Variation[];
  /** Whether all steps have run in their order. */
  readonly isVerified: boolean;
}

/** Runs the program to find the steps that make it do something new. Errors: CannotTest if it does not start. */
export async function generateWorkload(
  environments: readonly [Environment, ...Environment[]],
  session: Session,
): Promise<GeneratedWorkload> {
  const baseline = await findBaseline(environments, session);
  if (isFatal(baseline.creation)) throw new CannotTest(`with the unchanged sample, ${flawOf(baseline)}`);
  const exploration = new Exploration(baseline.environment.sample, session.jobs);
  await explore(exploration, baseline, session);
  const { tried, unreached } = exploration;
  const dropped = [...exploration.dropped];
  const signal = session.until(1);
  // Even if the time was too short, the workload has the steps that the schema alone suggests.
  const untried = likelyUses(baseline.environment.sample).filter(({ variation }) => unreached.includes(variation));
  for (let uses = [...exploration.uses(), ...untried]; ; ) {
    const scenarios = scenariosOf(baseline.environment, { uses, canDelete: !isFatal(baseline.deletion) });
    const result = { baseline, scenarios, tried, dropped, unreached };
    if (uses.length === 0) return { ...result, isVerified: true };
    session.report('running the steps in their order');
    const failed = await verify(scenarios, baseline, session).catch((error: unknown) => {
      if (!signal.aborted && !(error instanceof CannotTest)) throw error;
      return 'unknown' as const;
    });
    if (failed === undefined || failed === 'unknown') return { ...result, isVerified: failed === undefined };
    const culprit: Use | undefined =
      failed.use ?? uses.findLast(({ mode }) => mode === 'initial' || mode === 'recreate');
    if (culprit === undefined) return { ...result, isVerified: false };
    const retries = !culprit.isAlone && ['revert', 'repeat'].includes(culprit.mode);
    if (!retries) dropped.push({ variation: culprit.variation, problem: failed.problem });
    uses = uses.flatMap((use) => (use !== culprit ? use : retries ? { ...use, isAlone: true } : []));
  }
}

async function explore(exploration: Exploration, baseline: SampleBaseline, session: Session): Promise<void> {
  const signal = session.until(INIT_LIMITS.variationShare);
  const shown = new Set<Variation>();
  session.report(`trying the variations of ${baseline.environment.sample.file.path}`);
  await inParallel(
    () => exploration.next(),
    { session, signal },
    async (group) => {
      exploration.note(group, await probe(group.members, { baseline, session, signal }));
      for (const { variation, writes } of exploration.uses()) {
        if (!shown.has(variation)) session.report(`  ${describeVariation(variation)}: ${writes.join(', ')}`);
        shown.add(variation);
      }
    },
  );
}

interface Failed {
  readonly use: Use | undefined;
  readonly problem: NonNullable<Reaction['problem']>;
}

/** Runs a workload, and returns its first problem. Variations that work alone may conflict with each other. */
function verify(
  scenarios: readonly Scenario[],
  baseline: SampleBaseline,
  session: Session,
): Promise<Failed | undefined> {
  const { environment, known } = baseline;
  return withProbeRun(session.settingsOf(environment), { known, signal: session.until(1) }, async (run) => {
    for (const { commands, use } of scenarios)
      for (const command of commands) {
        const { problem } = await run.step(command, waitFor([], baseline));
        if (problem !== undefined) return { use, problem };
      }
    return undefined;
  });
}

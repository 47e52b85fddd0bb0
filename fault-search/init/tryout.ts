import { CannotTest } from '../finding.ts';
import { type Dropped, Exploration } from './exploration.ts';
import { type Footing, findFooting, flawOf, isFatal } from './footing.ts';
import { INIT_LIMITS } from './limits.ts';
import { probe, waitFor } from './probe.ts';
import { type Reaction, rehearse } from './rehearsal.ts';
import { inParallel, type Session } from './session.ts';
import { describeVariation, type Variation } from './variations.ts';
import { type Environment, likelyUses, type Scenario, scenariosOf, type Use } from './workload.ts';

/** A workload, and how it was found. */
export interface Tryout {
  readonly footing: Footing;
  readonly scenarios: readonly Scenario[];
  readonly tried: number;
  readonly dropped: readonly Dropped[];
  readonly unreached: readonly Variation[];
  /** Whether all steps have run in their order. */
  readonly isVerified: boolean;
}

/** Runs the program to find the steps that make it do something new. Errors: CannotTest if it does not start. */
export async function tryOut(
  environments: readonly [Environment, ...Environment[]],
  session: Session,
): Promise<Tryout> {
  const footing = await findFooting(environments, session);
  if (isFatal(footing.creation)) throw new CannotTest(`with the unchanged sample, ${flawOf(footing)}`);
  const exploration = new Exploration(footing.environment.sample, session.jobs);
  await explore(exploration, footing, session);
  const { tried, unreached } = exploration;
  const dropped = [...exploration.dropped];
  const signal = session.until(1);
  // Even if the time was too short, the workload has the steps that the schema alone suggests.
  const untried = likelyUses(footing.environment.sample).filter(({ variation }) => unreached.includes(variation));
  for (let uses = [...exploration.uses(), ...untried]; ; ) {
    const scenarios = scenariosOf(footing.environment, { uses, canDelete: !isFatal(footing.deletion) });
    const result = { footing, scenarios, tried, dropped, unreached };
    if (uses.length === 0) return { ...result, isVerified: true };
    session.report('running the steps in their order');
    const failed = await verify(scenarios, footing, session).catch((error: unknown) => {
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

async function explore(exploration: Exploration, footing: Footing, session: Session): Promise<void> {
  const signal = session.until(INIT_LIMITS.variationShare);
  const shown = new Set<Variation>();
  session.report(`trying the variations of ${footing.environment.sample.file.path}`);
  await inParallel(
    () => exploration.next(),
    { session, signal },
    async (group) => {
      exploration.note(group, await probe(group.members, { footing, session, signal }));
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
function verify(scenarios: readonly Scenario[], footing: Footing, session: Session): Promise<Failed | undefined> {
  const { environment, habits } = footing;
  return rehearse(session.settingsOf(environment), { habits, signal: session.until(1) }, async (rehearsal) => {
    for (const { commands, use } of scenarios)
      for (const command of commands) {
        const { problem } = await rehearsal.step(command, waitFor([], footing));
        if (problem !== undefined) return { use, problem };
      }
    return undefined;
  });
}

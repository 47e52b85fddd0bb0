import { counted } from '../../base/counted.ts';
import type { Fault, FaultState } from './fault.ts';
import { failureWithFault, firstRunOf } from './first-run.ts';
import { counter } from './plan.ts';
import { omissionsOf } from './selection.ts';
import type { Run, RunRequest, Suite } from './suite.ts';
import { type SearchOptions, SuiteSearch } from './suite-search.ts';
import { type Evidence, type Problem, serverProblems, type Work } from './verdict.ts';

/**
 * Searches the suites in turns of one run with faults, so that a long suite does not use up the time. No suite tries a
 * line twice while another has a line that it has not tried.
 */
export function search(all: readonly Suite[], options: SearchOptions & { readonly keepsGoing: boolean }): Work {
  const { change, keepsGoing } = options;
  const files = change?.functions.map(({ file }) => file);
  const suites = all.filter((suite) => files === undefined || suite.mayContain(files));
  const searches: SuiteSearch[] = [];
  const isDecided = (): boolean =>
    !keepsGoing && searches.some(({ findings }) => findings.some(({ cause }) => cause === 'fault'));

  /** Learns a suite's writes. With a change, that first run already has faults. */
  async function begin(suite: Suite): Promise<void> {
    const index = searches.length;
    const first = await runWhole(suite, options, change && firstRunOf(change, options.selects));
    const failure = failureWithFault(first);
    if (failure !== undefined) {
      const partial = SuiteSearch.untilFailure(suite, { run: first, failure }, options);
      searches[index] = partial;
      await partial.review(first, partial.tests);
      if (isDecided()) return;
    }
    const isSuspect = !first.isSuccess && first.fired.length > 0;
    // If only tests without a fault have failed, it is enough to repeat those.
    const isRepeated = isSuspect && (failure !== undefined || first.results.every(({ hasPassed }) => hasPassed));
    const one = new SuiteSearch(suite, isRepeated ? await runWhole(suite, options) : first, options);
    if (isRepeated) one.inherit(searches[index]?.findings ?? [], first);
    searches[index] = one;
    const passed = `${counted(one.tests.length, 'test')} passed${one.baseline.fired.length > 0 ? '' : ' without faults'}`;
    options.progress(`${suite.name}: ${passed}; ${counted(one.pending.length, 'fault')} to try`);
    if (isSuspect && !isRepeated) await one.repeatBroken();
  }

  return {
    async run() {
      for (const [index, suite] of suites.entries()) {
        if (!isDecided()) await begin(suite);
        while (searches[index]?.hasNewLines && !isDecided()) await searches[index].step();
      }
      while (searches.some(hasWork))
        for (const one of searches) {
          if (isDecided()) return;
          if (hasWork(one)) await one.step();
        }
    },
    evidence() {
      if (change === undefined) return evidenceOf(searches);
      const skipped = all.filter((suite) => !suites.includes(suite)).map(({ name }) => name);
      const writes = searches.map((one) => one.writes);
      // A test that has not run may still reach any function.
      const isUnfinished = searches.filter((one) => !one.isPartial).length < suites.length;
      const hasNoSuite = all.length === 0 && change.functions.length > 0;
      const unknown = (isUnfinished || hasNoSuite) && { touchesNoWrite: false, functionsWithoutWrite: [] };
      return { ...evidenceOf(searches), leftOut: { ...omissionsOf(change, writes, skipped), ...unknown } };
    },
  };
}

function runWhole(suite: Suite, { signal, progress }: SearchOptions, request?: RunRequest): Promise<Run> {
  signal?.throwIfAborted();
  progress(`${suite.name}: running ${request ? 'with failed writes in the changed functions' : 'without faults'}`);
  // A run with faults gives no result unless it ends, so it outlasts the search like an investigation.
  return suite.run(request ?? { faults: [], signal });
}

const hasWork = ({ pending }: SuiteSearch): boolean => pending.length > 0;

function evidenceOf(searches: readonly SuiteSearch[]): Evidence {
  const sum = (of: (one: SuiteSearch) => number): number => searches.reduce((total, one) => total + of(one), 0);
  const count = (state: FaultState): number => sum((one) => faultsIn(one, state).length);
  const idle = searches.filter(({ states, isPartial }) => states.size === 0 && !isPartial);
  return {
    findings: searches.flatMap(({ findings }) => findings),
    problems: searches.flatMap(problemsOf),
    notes: idle.map((one) => `${one.suite.name} got no faults: ${explainIdle(one)}`),
    faults: { tried: count('tried'), untried: count('pending') + count('abandoned'), absent: count('absent') },
    states: searches.flatMap(({ states }) => [...states]),
    tests: {
      hit: sum((one) => new Set(faultsIn(one, 'tried').map(({ test }) => test)).size),
      all: sum(({ baseline }) => baseline.results.length),
    },
    survivors: searches.flatMap(survivorsOf),
  };
}

function survivorsOf(one: SuiteSearch): Evidence['survivors'] {
  const count = counter();
  const counts = new Map(faultsIn(one, 'tried').map(({ test }) => [test, count(test)]));
  for (const { test } of one.findings) counts.delete(test.name);
  return [...counts].map(([test, faults]) => ({ suite: one.suite.name, test, faults }));
}

const faultsIn = ({ states }: SuiteSearch, state: FaultState): Fault[] =>
  [...states.keys()].filter((fault) => states.get(fault) === state);

const problemsOf = ({ suite, baseline, strayFailure }: SuiteSearch): Problem[] => [
  ...(strayFailure === undefined ? [] : [{ text: `${suite.name} failed outside its tests`, log: strayFailure }]),
  // envtest tries again, so a suite can pass although one of its servers failed.
  ...(baseline.isSuccess ? [] : serverProblems(baseline.serverErrors)),
];

function explainIdle({ baseline, tests, writes, hasPlan }: SuiteSearch): string {
  if (tests.length === 0) return baseline.isSuccess ? 'no test ran' : 'no test passed';
  if (!baseline.hasServer)
    return 'it started no API server of Keelson. If it uses envtest, turn off DownloadBinaryAssets and UseExistingCluster.';
  if (hasPlan) return '--faults and --skip exclude all of them';
  if (writes.some(({ sender }) => sender === 'controller')) return 'no changed function leads to one of its writes';
  return (
    "no controller's write was seen in a passing test. A test that calls Reconcile itself gets no faults, because " +
    'nothing would retry. Run the reconciler in a manager from ctrl.NewManager, and wait for its results with ' +
    'Eventually (see docs/testing/chaos-tutorial.md).'
  );
}

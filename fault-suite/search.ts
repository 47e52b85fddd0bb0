import type { Fault } from './fault.ts';
import type { Suite } from './suite.ts';
import { type FaultState, type SearchOptions, SuiteSearch } from './suite-search.ts';
import type { Evidence, Problem, Work } from './verdict.ts';

/** Searches the suites in turns of one run with faults, so that a long suite does not use up the time. */
export function search(suites: readonly Suite[], options: SearchOptions & { readonly keepsGoing: boolean }): Work {
  const searches: SuiteSearch[] = [];
  return {
    async run() {
      do {
        for (const [i, suite] of suites.entries()) {
          searches[i] ??= await begin(suite, options);
          const one = searches[i];
          if (hasWork(one)) await one.step();
          if (!options.keepsGoing && one.findings.some(({ cause }) => cause === 'fault')) return;
        }
      } while (searches.some(hasWork));
    },
    evidence: () => evidenceOf(searches),
  };
}

async function begin(suite: Suite, options: SearchOptions): Promise<SuiteSearch> {
  options.progress(`${suite.name}: running without faults`);
  return new SuiteSearch(suite, await suite.run({ faults: [] }), options);
}

const hasWork = ({ pending }: SuiteSearch): boolean => pending.length > 0;

function evidenceOf(searches: readonly SuiteSearch[]): Evidence {
  const sum = (of: (one: SuiteSearch) => number): number => searches.reduce((total, one) => total + of(one), 0);
  const count = (state: FaultState): number => sum((one) => faultsIn(one, state).length);
  const idle = searches.filter(({ states }) => states.size === 0);
  return {
    findings: searches.flatMap(({ findings }) => findings),
    problems: searches.flatMap(problemsOf),
    notes: idle.map((one) => `${one.suite.name} got no faults: ${explainIdle(one)}`),
    faults: { tried: count('tried'), untried: count('pending') + count('abandoned'), absent: count('absent') },
    tests: {
      hit: sum((one) => new Set(faultsIn(one, 'tried').map(({ test }) => test)).size),
      all: sum(({ baseline }) => baseline.results.length),
    },
  };
}

const faultsIn = ({ states }: SuiteSearch, state: FaultState): Fault[] =>
  [...states.keys()].filter((fault) => states.get(fault) === state);

const problemsOf = ({ suite, strayFailure }: SuiteSearch): Problem[] =>
  strayFailure === undefined ? [] : [{ text: `${suite.name} failed outside its tests`, log: strayFailure }];

function explainIdle({ baseline, tests }: SuiteSearch): string {
  if (tests.length === 0) return baseline.isSuccess ? 'no test ran' : 'no test passed';
  if (!baseline.hasServer)
    return 'it started no API server of Keelson. If it uses envtest, turn off DownloadBinaryAssets and UseExistingCluster.';
  const names = new Set(tests.map(({ name }) => name));
  if (baseline.writes.some(({ sender, test }) => sender === 'controller' && names.has(test)))
    return '--faults and --skip exclude all of them';
  return (
    "no controller's write was seen in a passing test. A test that calls Reconcile itself gets no faults, because " +
    'nothing would retry. Run the reconciler in a manager from ctrl.NewManager, and wait for its results with ' +
    'Eventually (see docs/testing/chaos-tutorial.md).'
  );
}

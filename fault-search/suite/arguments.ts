import type { Test } from './suite.ts';

/** Flags with a value that write the command's reports, or that connect to its processes. */
const OF_COMMAND =
  /^test\.(?:testlogfile|gocoverdir|outputdir|trace|\w+profile|parallel)$|^ginkgo\.(?:parallel\.\w+|\w+-report)$/;

export interface Selection {
  readonly hasGinkgo: boolean;
  /** Default: those that the given arguments select. */
  readonly tests?: readonly Test[] | undefined;
  /** Whether a Go test fails even without faults, so that a run must go on after it. */
  readonly hasFailingGoTest?: boolean;
}

/** Returns the arguments with which a test binary runs tests one at a time, always in the same order. */
export function argumentsFor(given: readonly string[], { hasGinkgo, tests, hasFailingGoTest }: Selection): string[] {
  const common = [
    ...take(given, OF_COMMAND).rest,
    '-test.v=test2json',
    '-test.count=1',
    '-test.shuffle=off',
    // Ginkgo rejects -test.parallel, so its hook sets that.
    ...(hasGinkgo ? ['-ginkgo.seed=1', '-ginkgo.no-color'] : ['-test.parallel=1']),
  ];
  if (tests === undefined) return common;
  const functions = [...new Set(tests.map(({ goTest }) => literal(goTest)))].join('|');
  const subtests = /\/.*/.exec(take(given, /^test\.run$/).values.at(-1) ?? '')?.[0] ?? '';
  return [
    ...take(common, /^(?:ginkgo\.focus|test\.run)$/).rest,
    `-test.run=^(${functions})$${subtests}`,
    // Faults make a run longer, and it has a deadline of its own, so neither framework gets one.
    '-test.timeout=0',
    ...(hasFailingGoTest ? [] : ['-test.failfast']),
    ...(hasGinkgo ? ['-ginkgo.fail-fast', '-ginkgo.timeout=24h'] : []),
    // Ginkgo puts the suite's description in front, and versions differ in the spaces around an empty text.
    ...tests.flatMap(({ spec }) => (spec === undefined ? [] : [`-ginkgo.focus= ${spaced(spec)} *$`])),
  ];
}

/** Separates the flags with a matching name, in the forms `-name=value` and `-name value`. */
function take(args: readonly string[], names: RegExp): { values: string[]; rest: string[] } {
  const values: string[] = [];
  const rest: string[] = [];
  const words = args.values();
  for (const word of words) {
    const [, name = '', value] = /^--?([^=]+)(?:=(.*))?/s.exec(word) ?? [];
    if (names.test(name)) values.push(value ?? words.next().value ?? '');
    else rest.push(word);
  }
  return { values, rest };
}

const literal = (text: string): string => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');
const spaced = (text: string): string => literal(text.replace(/^ +| +$/g, '')).replace(/ +/g, ' +');

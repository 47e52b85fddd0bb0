import { type Features, featuresOf, isAvailable } from '../../apiserver/scheme/features.ts';
import { ALL_GATES, isOnByDefault, stateOf } from '../../apiserver/scheme/gates.ts';
import { RELEASES, type Release } from '../../apiserver/scheme/releases.ts';
import { boolOf } from '../flag.ts';
import { MEMBER_GATES } from '../member/feature-gates.ts';
import type { Settings } from '../settings.ts';
import { suggestion } from '../suggest.ts';
import { takesBothHalves } from '../table/modes.ts';
import { invalidValue, type UsageError } from '../usage-error.ts';

/** A value of --feature-gates that a release does not accept. */
export interface GateProblem {
  /** `NAME=BOOL`. */
  readonly pair: string;
  readonly why: string;
}

/** Reads --emulated-version and an API server's --feature-gates. Errors: UsageError. */
export function readFeatures(settings: Settings): Features {
  const release = settings.get('emulated-version');
  const values = readGates(settings.get('feature-gates'), takesBothHalves(settings.mode) ? MEMBER_GATES : []);
  const [problem] = gateProblems(release, values);
  if (problem !== undefined) throw invalid(problem.pair, problem.why);
  return featuresOf(release, Object.fromEntries(values));
}

/** Parses the items of --feature-gates, except the store's gates. The last value counts. Errors: UsageError. */
export const readGates = (pairs: readonly string[], skipped = MEMBER_GATES): ReadonlyMap<string, boolean> =>
  new Map(pairs.map(readPair).filter(([name]) => !skipped.includes(name)));

function readPair(pair: string): readonly [name: string, value: boolean] {
  const [given = '', text] = pair.split(/=(.*)/s).map((part) => part.trim());
  const name = given.replace(/^kube:/, '');
  if (text === undefined) throw invalid(pair, `missing bool value for feature gate ${name}`);
  const value = boolOf(text);
  if (value === undefined) throw invalid(pair, `"${text}" is not true or false`);
  return [name, value];
}

/** Returns the values with which a server of the release would not start. */
export function gateProblems(release: Release, values: ReadonlyMap<string, boolean>): readonly GateProblem[] {
  const problems = [...values].flatMap(([name, value]) => {
    const why = problemOf(release, name, value);
    return why === undefined ? [] : [{ pair: `${name}=${value}`, why }];
  });
  return problems.length > 0 ? problems : dependencyProblems(release, values);
}

function problemOf(release: Release, name: string, value: boolean): string | undefined {
  if (name === 'AllBeta') return 'Keelson has only some beta features and cannot switch all; name the gates';
  const facts = ALL_GATES.get(name);
  if (facts === undefined) return `unrecognized feature gate: ${name}${suggestion(name, [...ALL_GATES.keys()])}`;
  const state = stateOf(facts, release);
  if (state === '.') {
    const known = RELEASES.filter((one) => stateOf(facts, one) !== '.');
    return `Kubernetes ${release} does not have this gate; it exists in ${known.join(', ')}`;
  }
  if (value === isOnByDefault(facts, release)) return undefined;
  if (state === 'T' || state === 'F') return `Kubernetes ${release} has locked this gate to ${!value}`;
  if (facts.support === 'fixed')
    return value ? 'Keelson does not have this feature' : 'Keelson cannot switch this feature off';
  const since = facts.supportedSince;
  if (since !== undefined && !isAvailable({ release, disabledGates: [] }, { since }))
    return `Keelson does not have this feature before --emulated-version ${since}`;
  if (!value || facts.addsKinds !== true) return undefined;
  const stable = RELEASES.find((one) => isOnByDefault(facts, one));
  return `Keelson serves only the stable version of this feature's kinds, which needs --emulated-version ${stable}`;
}

function dependencyProblems(release: Release, values: ReadonlyMap<string, boolean>): readonly GateProblem[] {
  const disabled: readonly string[] = featuresOf(release, Object.fromEntries(values)).disabledGates;
  return [...ALL_GATES].flatMap(([gate, { needs = [] }]) =>
    needs
      .filter((needed) => disabled.includes(needed) && !disabled.includes(gate))
      .map((needed) =>
        values.has(needed)
          ? { pair: `${needed}=false`, why: `${gate} depends on it; also set ${gate}=false` }
          : { pair: `${gate}=true`, why: `it depends on ${needed}; also set ${needed}=true` },
      ),
  );
}

const invalid = (pair: string, why: string): UsageError => invalidValue('feature-gates', pair, why);

import { GATES, type Gate, type GateFacts, isOnByDefault } from './gates.ts';
import { minorOf, type Release, UNRECORDED_RELEASE } from './releases.ts';

/** What one server serves. It is plain data, so that it can be sent to another process. */
export interface Features {
  readonly release: Release;
  /** The gates that are off, by the release's default or by --feature-gates. */
  readonly disabledGates: readonly Gate[];
}

/** When a kind, field, rule, plugin or controller exists. All of the given conditions must hold. */
export interface Availability {
  /** The first release that has it. */
  readonly since?: Release;
  /** The last release that has it. */
  readonly until?: Release;
  readonly gate?: Gate;
}

/** Reports whether a server has something. No other code compares releases. */
export const isAvailable = ({ release, disabledGates }: Features, { since, until, gate }: Availability): boolean =>
  (since === undefined || minorOf(release) >= minorOf(since)) &&
  (until === undefined || minorOf(release) <= minorOf(until)) &&
  (gate === undefined || !disabledGates.includes(gate));

/** Returns the features of a release, with some gates switched on or off. */
export function featuresOf(release: Release, switched: Readonly<Partial<Record<Gate, boolean>>> = {}): Features {
  const isOn = (gate: Gate): boolean => {
    const facts: GateFacts = GATES[gate];
    return facts.support === undefined && (switched[gate] ?? isOnByDefault(facts, release));
  };
  return { release, disabledGates: (Object.keys(GATES) as Gate[]).filter((gate) => !isOn(gate)) };
}

/** The features of a component that is given none. They never change: every command passes those of its store. */
export const BASELINE_FEATURES = featuresOf(UNRECORDED_RELEASE);

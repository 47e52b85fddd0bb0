/** One version of the lease, as a response or an event showed it. */
export interface LeaseVersion {
  readonly resourceVersion: number;
  /** Empty if the lease was released. */
  readonly holder: string;
  readonly transitions: number;
}

/** An acknowledged write, conditional on the version `replaces` (0 for a create). */
export interface AcknowledgedUpdate {
  readonly by: string;
  readonly replaces: number;
  readonly resourceVersion: number;
}

/**
 * A period in which a candidate had reason to think that it leads, by its own clock. All candidates of a run share one
 * clock.
 */
export interface Term {
  readonly holder: string;
  readonly transitions: number;
  readonly from: number;
  /** When its last acknowledged renewal expired, counted from when that was sent, or when it stepped down. */
  readonly until: number;
}

/** An accepted write that a leader guarded with its fencing token. */
export interface FencedWrite extends AcknowledgedUpdate {
  /** The leaseTransitions of its term. */
  readonly token: number;
  /** The sequence number of the replaced version, plus one. */
  readonly sequence: number;
}

export interface ElectionRecord {
  readonly versions: readonly LeaseVersion[];
  readonly updates: readonly AcknowledgedUpdate[];
  readonly terms: readonly Term[];
  readonly writes: readonly FencedWrite[];
}

/**
 * Checks leader election over a lease. Each version of the lease has one holder. Its transition count never decreases,
 * and increases when the holder changes. No two acknowledged updates overlap in the versions that they replaced. There
 * are never two leaders at the same time, and leaders' writes are in the order of their tokens.
 */
export function checkElection({ versions, updates, terms, writes }: ElectionRecord): readonly string[] {
  return [
    ...checkTransitions(versions),
    ...checkSerial('the lease', updates),
    ...checkTerms(terms),
    ...checkSerial('the guarded object', writes),
    ...checkFencing(writes),
  ];
}

function checkTransitions(versions: readonly LeaseVersion[]): readonly string[] {
  const violations: string[] = [];
  let last: LeaseVersion | undefined;
  for (const version of [...versions].sort((a, b) => a.resourceVersion - b.resourceVersion)) {
    if (last !== undefined) {
      const changed = `${textOf(version)}, after ${textOf(last)}`;
      if (last.resourceVersion === version.resourceVersion) {
        if (last.holder !== version.holder || last.transitions !== version.transitions)
          violations.push(`one version of the lease is ${textOf(version)} and ${textOf(last)}`);
      } else if (version.transitions < last.transitions) violations.push(`transitions fell: ${changed}`);
      else if (version.transitions === last.transitions && version.holder !== last.holder && version.holder !== '')
        violations.push(`the holder changed without a transition: ${changed}`);
    }
    last = version;
  }
  return violations;
}

/** Checks the API server's serialization: no version exists between a version and the one that it replaced. */
function checkSerial(what: string, updates: readonly AcknowledgedUpdate[]): readonly string[] {
  const violations: string[] = [];
  let last: AcknowledgedUpdate | undefined;
  for (const update of [...updates].sort((a, b) => a.resourceVersion - b.resourceVersion)) {
    if (update.resourceVersion <= update.replaces)
      violations.push(
        `${what}: ${update.by} replaced ${update.replaces} with ${update.resourceVersion}, which is not newer`,
      );
    if (last !== undefined && update.replaces < last.resourceVersion)
      violations.push(
        `${what}: ${update.by} replaced ${update.replaces} with ${update.resourceVersion}, although ${last.by} had written ${last.resourceVersion} in between`,
      );
    last = update;
  }
  return violations;
}

function checkTerms(terms: readonly Term[]): readonly string[] {
  return overlappingTerms(terms).map(
    ([term, earlier]) =>
      `two leaders: ${term.holder} (${term.transitions}) from ${term.from.toFixed(0)}, and ${earlier.holder} (${earlier.transitions}) until ${earlier.until.toFixed(0)}`,
  );
}

/** Returns each term that begins before the term of another holder has ended, together with that term. */
function overlappingTerms(terms: readonly Term[]): readonly (readonly [term: Term, earlier: Term])[] {
  const overlaps: [Term, Term][] = [];
  let latest: Term | undefined;
  for (const term of [...terms].sort((a, b) => a.from - b.from)) {
    if (latest !== undefined && latest.holder !== term.holder && term.from < latest.until)
      overlaps.push([term, latest]);
    if (latest === undefined || term.until > latest.until) latest = term;
  }
  return overlaps;
}

function checkFencing(writes: readonly FencedWrite[]): readonly string[] {
  const violations: string[] = [];
  const holders = new Map<number, string>();
  let last: FencedWrite | undefined;
  for (const write of [...writes].sort((a, b) => a.resourceVersion - b.resourceVersion)) {
    const by = `${write.by} wrote ${write.sequence} at ${write.resourceVersion} with token ${write.token}`;
    const holder = holders.get(write.token);
    if (holder !== undefined && holder !== write.by) violations.push(`${by}, which was ${holder}'s`);
    holders.set(write.token, write.by);
    if (last !== undefined && write.token < last.token)
      violations.push(`${by}, after ${last.by} with token ${last.token}`);
    if (last !== undefined && write.sequence <= last.sequence)
      violations.push(`${by}, after ${last.by} had written ${last.sequence}`);
    last = write;
  }
  return violations;
}

const textOf = ({ resourceVersion, holder, transitions }: LeaseVersion): string =>
  `${holder === '' ? 'nobody' : holder} (${transitions}) at ${resourceVersion}`;

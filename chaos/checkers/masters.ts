import type { Violations } from './operation.ts';

/** The names of the keys with which a master signs or encrypts, and of those whose results it accepts. */
export interface KeyUse {
  readonly uses: readonly string[];
  readonly accepts: readonly string[];
}

/** Something that happened to a master. */
export type MasterEvent = { readonly master: string } & (
  | { readonly type: 'started'; readonly clusterId: string }
  /** The master deleted its member's data. `memberId` owned the data, and `voters` are the cluster's. */
  | { readonly type: 'discarded'; readonly memberId: string; readonly voters: readonly string[] }
  /** It had completed its join, and has learned that it is no longer a member. */
  | { readonly type: 'removed'; readonly wasRequested: boolean }
  | { readonly type: 'removalReported'; readonly isMember: boolean }
  /** It stored a version of the settings as final. `unable` are the voters that cannot start with it. */
  | { readonly type: 'adopted'; readonly version: number; readonly value: string; readonly unable: readonly string[] }
  /** A command reported that every master runs with this value. */
  | { readonly type: 'changeReported'; readonly value: string }
  | ({ readonly type: 'serving' } & KeyUse)
  /** Its API server stops for a change. `expired` are the masters whose lease ran out before they released it. */
  | { readonly type: 'restarting'; readonly expired: readonly string[] }
  /** Its process has ended, or it is no longer a member. */
  | { readonly type: 'stopped' }
);

/** The cluster some time after all faults were healed. */
export interface MastersOutcome {
  /** The operator's tasks that have not ended. */
  readonly unfinished: readonly string[];
  readonly learners: readonly string[];
  readonly voters: readonly string[];
  /** Each machine that is switched on, with a description of its API server's keys and settings if it serves. */
  readonly machines: readonly { readonly master: string; readonly runs: string | undefined }[];
  /** The Secrets that are unreadable, or not encrypted with the current key. */
  readonly staleSecrets: readonly string[];
}

/** Checks that there is one cluster, and that a voter keeps its data and leaves exactly when it is asked to. */
export function checkMembership(events: readonly MasterEvent[]): Violations {
  const first = events.find((event) => event.type === 'started');
  return events.flatMap((event) => {
    const { master } = event;
    if (event.type === 'started' && event.clusterId !== first?.clusterId) return `${master} runs a second cluster`;
    if (event.type === 'discarded' && event.voters.includes(event.memberId))
      return `${master} discarded the data of a voter`;
    if (event.type === 'removed' && !event.wasRequested) return `${master} was removed without a request`;
    if (event.type === 'removalReported' && event.isMember) return `${master} was reported as removed, but is a member`;
    return [];
  });
}

/** Checks that masters that serve at the same time accept each other's certificates, tokens and ciphertexts. */
export function checkKeys(events: readonly MasterEvent[]): Violations {
  const violations = new Set<string>();
  const serving = new Map<string, KeyUse>();
  for (const event of events) {
    if (event.type === 'stopped' || event.type === 'restarting') serving.delete(event.master);
    if (event.type !== 'serving') continue;
    serving.set(event.master, event);
    for (const [user, { uses }] of serving)
      for (const [other, { accepts }] of serving) {
        const rejected = uses.filter((key) => !accepts.includes(key));
        if (rejected.length > 0) violations.add(`${user} uses ${rejected.join(', ')}, which ${other} rejects`);
      }
  }
  return [...violations];
}

/** Checks that at most one API server is down for a change at a time, as long as leases hold. */
export function checkRestarts(events: readonly MasterEvent[]): Violations {
  const violations: string[] = [];
  const down = new Set<string>();
  for (const event of events) {
    if (event.type === 'stopped' || event.type === 'serving') down.delete(event.master);
    if (event.type !== 'restarting') continue;
    down.add(event.master);
    for (const master of event.expired) down.delete(master);
    if (down.size > 1) violations.push(`the API servers of ${[...down].join(' and ')} restart at the same time`);
  }
  return violations;
}

/** Checks that a version has one value, which every master can start with, and that a reported change took effect. */
export function checkSettings(events: readonly MasterEvent[]): Violations {
  const adopted = events.filter((event) => event.type === 'adopted');
  const reported = events.filter((event) => event.type === 'changeReported');
  return [
    ...adopted.flatMap(({ master, version, value, unable }) => {
      if (unable.length > 0) return `${master} adopted ${value}, with which ${unable.join(', ')} cannot start`;
      const first = adopted.find((other) => other.version === version);
      return first?.value === value ? [] : `version ${version} is ${value} on ${master}, but was ${first?.value}`;
    }),
    ...reported
      .filter(({ value }) => !adopted.some((event) => event.value === value))
      .map(({ value }) => `${value} was reported as set, but no master adopted it`),
  ];
}

/** Checks that everything has finished or been undone, and that all masters vote and run alike. */
export function checkOutcome({ unfinished, learners, voters, machines, staleSecrets }: MastersOutcome): Violations {
  const serving = machines.filter(({ runs }) => runs !== undefined);
  const names = serving.map(({ master }) => master);
  const expected = new Set([...voters, ...machines.map(({ master }) => master)]);
  const areAlike = serving.every(({ runs }) => runs === serving[0]?.runs);
  return [
    ...learners.map((master) => `the learner ${master} is left behind`),
    ...[...expected].filter((master) => !names.includes(master)).map((master) => `${master} does not serve`),
    ...names.filter((master) => !voters.includes(master)).map((master) => `${master} serves, but is not a voter`),
    ...(areAlike ? [] : [`the masters differ: ${serving.map(({ master, runs }) => `${master} ${runs}`).join('; ')}`]),
    ...staleSecrets.slice(0, 1).map((key) => `${key} is not stored with the current key`),
    ...unfinished.map((task) => `${task} has not finished`),
  ];
}

/** What distinguishes the rollouts, and which operations may overlap. */

import type { Compare } from '../../../proto/gen/etcd.ts';
import { ADOPTION, createAdoptionError } from '../state/adoption.ts';
import type { ClusterState, MasterState } from '../state/cluster.ts';
import { LEARNER, LOCK, parseHolder } from '../state/join.ts';
import { ROTATION } from '../state/keys/rotation.ts';
import { REVOCATIONS } from '../state/revocations.ts';
import { openReport, SETTINGS_RECORD } from '../state/settings/record.ts';
import type { StoreRecord } from '../state/store.ts';

export type RolloutKind = 'settings' | 'upgrade' | 'keys' | 'revocation' | 'adoption';

/** How others recognize an operation. */
interface Signs {
  /** The records that it writes when it begins. A transaction that compares them fails if it has begun meanwhile. */
  readonly fences: readonly Pick<StoreRecord<never>, 'unchangedIn'>[];
  isUnderway(state: ClusterState): boolean;
}

interface RolloutRules extends Signs {
  /** Reports whether a master has reported the current target. */
  hasApplied(master: MasterState, state: ClusterState): boolean;
  /** What a master's API server must be afterwards. */
  readonly readiness: 'ready' | 'no worse' | 'any';
  /** Returns why a master that responds cannot take part. Absent if the rollout begins even while masters are down. */
  findObstacle?(master: MasterState, sealKey: string): string | undefined;
}

const UNREPORTED = 'is still starting';

/**
 * Returns the rules for a change of the settings, or for an upgrade. An API server need not be ready for a change,
 * which may be the one that repairs it.
 */
const ofSettings = ({ isUpgrade }: { readonly isUpgrade: boolean }): RolloutRules => ({
  fences: [SETTINGS_RECORD],
  isUnderway: ({ settings: { record } }) =>
    record?.changeVersion !== undefined && (record.release?.next !== undefined) === isUpgrade,
  hasApplied: ({ report }, { settings: { record } }) => report?.version === (record?.changeVersion ?? record?.version),
  readiness: 'no worse',
  findObstacle: ({ report }, sealKey) => {
    if (report === undefined) return UNREPORTED;
    return openReport(report, sealKey)
      ? undefined
      : 'is at another step of the rotation of the CAs; see keelson status';
  },
});

export const ROLLOUTS: Readonly<Record<RolloutKind, RolloutRules>> = {
  settings: ofSettings({ isUpgrade: false }),
  upgrade: ofSettings({ isUpgrade: true }),
  keys: {
    fences: [ROTATION],
    isUnderway: (state) => {
      switch (state.rotation.phase) {
        case 'trusting':
          return true;
        // Between its two commands, a rotation is at rest.
        case 'signing':
        case 'dropping':
          return !state.masters.every((master) => ROLLOUTS.keys.hasApplied(master, state));
        case 'none':
        case 'stopped':
        case 'complete':
          return false;
      }
    },
    hasApplied: ({ keysInUse }, { rotation: { record } }) =>
      record === undefined || keysInUse === record.digests[record.stage],
    readiness: 'ready',
    findObstacle: ({ recipient, health }) =>
      recipient === undefined ? UNREPORTED : health?.problem && `has no ready API server: ${health.problem}`,
  },
  revocation: {
    fences: [REVOCATIONS],
    isUnderway: (state) => awaitedIn(state, 'revocation').length > 0,
    hasApplied: ({ revocation }, { records }) => (revocation?.revision ?? 0) >= REVOCATIONS.revisionIn(records),
    readiness: 'any',
  },
  adoption: {
    fences: [ADOPTION],
    isUnderway: ({ adoption }) => adoption !== undefined && adoption.stage !== 'adopted',
    hasApplied: ({ adoption }, { records }) => adoption?.revision === ADOPTION.revisionIn(records),
    readiness: 'any',
    findObstacle: () => undefined,
  },
};

/** Returns the masters that have not applied a rollout's target, or that it has left unready. */
export const awaitedIn = (state: ClusterState, kind: RolloutKind): readonly MasterState[] =>
  state.masters.filter((master) => !ROLLOUTS[kind].hasApplied(master, state) || isUnfit(master, kind));

/** Returns a master that has applied the target and is unready. No other master follows it. */
export const findHarmed = (state: ClusterState, kind: RolloutKind): MasterState | undefined =>
  awaitedIn(state, kind).find((master) => ROLLOUTS[kind].hasApplied(master, state));

const isUnfit = ({ health }: MasterState, kind: RolloutKind): boolean =>
  ({ ready: health?.problem !== undefined, 'no worse': health?.isWorse === true, any: false })[
    ROLLOUTS[kind].readiness
  ];

/** An operation that lasts. A removal, also that of a rebuild, is one entry in the log. */
export type Lasting = RolloutKind | 'join';

/**
 * A join takes the lock before it reads the rollouts' targets, and the write of a target compares the lock, so one of
 * the two notices the other. A promotion may still arrive when the lock has expired, but not once the announcement is
 * cleared.
 */
const JOIN: Signs = {
  fences: [LOCK, LEARNER],
  // An announcement alone does not count: that of a master which died before it was added stays until the next join.
  isUnderway: (state) => state.hasLearner || isLockedByJoiner(state),
};

/**
 * Reports whether a joining master holds the lock. Such a master writes its report only after it has released the lock,
 * so a voter that has reported holds it for a step of a rollout.
 */
function isLockedByJoiner({ records, masters }: ClusterState): boolean {
  const text = LOCK.in(records);
  const holder = text === undefined ? undefined : parseHolder(text);
  if (holder?.type !== 'master') return false;
  return !masters.some(({ peerUrls, recipient }) => peerUrls.includes(holder.peerUrl) && recipient !== undefined);
}

const SIGNS: Readonly<Record<Lasting, Signs>> = { ...ROLLOUTS, join: JOIN };

type Row<Rule = 'allow' | 'wait' | 'reject'> = Readonly<Record<Lasting, Rule>>;

/**
 * What the operation of a row does while that of a column is under way. Operations that overlap still restart or add
 * only one master at a time, under the masters' lock. Nothing may delay a revocation, or the ways out of a rollout
 * that waits for a lost master, and the types of their rows say so.
 */
export const OVERLAPS: Readonly<Record<Lasting, Row> & Record<'revocation' | 'remove' | 'rebuild', Row<'allow'>>> = {
  // A rotation replaces the key that seals the settings.
  settings: { settings: 'wait', upgrade: 'wait', keys: 'wait', revocation: 'allow', adoption: 'reject', join: 'allow' },
  upgrade: { settings: 'wait', upgrade: 'wait', keys: 'wait', revocation: 'allow', adoption: 'reject', join: 'allow' },
  keys: { settings: 'wait', upgrade: 'wait', keys: 'wait', revocation: 'allow', adoption: 'reject', join: 'wait' },
  adoption: { settings: 'wait', upgrade: 'wait', keys: 'wait', revocation: 'allow', adoption: 'allow', join: 'wait' },
  // A joining master has its keys already, and they would be outdated after a wait.
  join: { settings: 'allow', upgrade: 'allow', keys: 'allow', revocation: 'allow', adoption: 'reject', join: 'allow' },
  revocation: {
    settings: 'allow',
    upgrade: 'allow',
    keys: 'allow',
    revocation: 'allow',
    adoption: 'allow',
    join: 'allow',
  },
  remove: { settings: 'allow', upgrade: 'allow', keys: 'allow', revocation: 'allow', adoption: 'allow', join: 'allow' },
  rebuild: {
    settings: 'allow',
    upgrade: 'allow',
    keys: 'allow',
    revocation: 'allow',
    adoption: 'allow',
    join: 'allow',
  },
};

/** The operations in messages. */
export const OPERATION_NAMES: Readonly<Record<Lasting, string>> = {
  settings: "a change of the cluster's settings",
  upgrade: 'a change of the Kubernetes release',
  keys: 'a rotation of the CAs',
  revocation: 'a revocation',
  adoption: 'the adoption',
  join: 'the join of a master',
};

/** Returns the operations that `wanted` may not overlap. */
const exclusionsOf = (wanted: Lasting): readonly Lasting[] =>
  (Object.keys(OVERLAPS[wanted]) as Lasting[]).filter((other) => OVERLAPS[wanted][other] !== 'allow');

/** Returns an operation under way for which `wanted` must wait. Errors: UsageError if one rules it out. */
export function findConflict(state: ClusterState, wanted: Lasting): Lasting | undefined {
  const underway = exclusionsOf(wanted).filter((other) => SIGNS[other].isUnderway(state));
  if (underway.some((other) => OVERLAPS[wanted][other] === 'reject'))
    throw createAdoptionError(wanted === 'join' ? '--join' : OPERATION_NAMES[wanted]);
  return underway[0];
}

/** Returns the conditions that neither this rollout nor an operation that it may not overlap has begun since `state`. */
export function fencesOf({ records }: ClusterState, kind: RolloutKind): readonly Compare[] {
  const fences = new Set([kind, ...exclusionsOf(kind)].flatMap((each) => SIGNS[each].fences));
  return [...fences].map((record) => record.unchangedIn(records));
}

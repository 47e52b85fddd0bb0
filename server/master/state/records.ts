import { PAUSE_KEY } from '../../../apiserver/controller-runner/names.ts';

/**
 * What a restore, a recovery or a resume does with a record.
 * - `point`: it stays as the restored point has it.
 * - `merged`: `recovery/plan.ts` computes it from the point and all later evidence.
 * - `dropped`: it is deleted.
 * - `detached`: a restore deletes it, because it describes the machines of its source. A recovery or resume keeps it.
 */
export type RecordPolicy = 'point' | 'merged' | 'dropped' | 'detached';

export const MASTERS_PREFIX = '/keelson/masters/';

const record = <Policy extends RecordPolicy>(name: string, onRestore: Policy) => ({
  key: MASTERS_PREFIX + name,
  onRestore,
});

/**
 * The masters' records in the store. A key that ends with a slash is a prefix. A test rejects keys defined elsewhere.
 */
export const RECORDS = {
  generation: record('generation', 'merged'),
  notices: record('other-generations/', 'dropped'),
  settings: record('settings/record', 'merged'),
  // Only the reports of current members count, and each replaces its own when it starts.
  settingsReports: record('settings/reports/', 'point'),
  revocations: record('revocation/list', 'merged'),
  revocationReports: record('revocation/reports/', 'detached'),
  certificates: record('revocation/certificates/', 'point'),
  fingerprints: record('fingerprints', 'merged'),
  rotation: record('rotation/stages', 'merged'),
  // `certs rotate --ca --finish` warns of lost masters that had received the new keys.
  keysInUse: record('rotation/in-use/', 'detached'),
  recipients: record('rotation/recipient/', 'dropped'),
  unpublishedCas: record('unpublished-cas', 'merged'),
  tokens: record('tokens/', 'merged'),
  registeredTokens: record('registered-tokens/', 'merged'),
  joinLock: record('join/lock', 'detached'),
  learner: record('join/learner', 'detached'),
  overdueLearners: record('overdue-learners/', 'detached'),
  // The next generation looks for the former masters at these addresses.
  apiServers: record('api-servers/', 'point'),
  audit: record('audit/', 'point'),
  // A proof names its timeline, so it does not count for the next one.
  proof: record('backup/proof', 'point'),
  base: record('backup/base', 'dropped'),
  health: record('health/', 'dropped'),
  kms: record('kms/', 'dropped'),
  controllersPause: { key: PAUSE_KEY, onRestore: 'point' },
  // It exists only while a plan is being written.
  pointRevision: record('point-revision', 'merged'),
  adoption: { key: '/keelson/adoption/step', onRestore: 'detached' },
  adoptionReports: { key: '/keelson/adoption/masters/', onRestore: 'detached' },
} as const;

/** The names of the records with a policy. */
export type RecordName<Policy extends RecordPolicy> = {
  [Name in keyof typeof RECORDS]: (typeof RECORDS)[Name]['onRestore'] extends Policy ? Name : never;
}[keyof typeof RECORDS];

/** Returns the keys and prefixes of the records with a policy. */
export const keysWith = (policy: RecordPolicy): readonly string[] =>
  Object.values(RECORDS).flatMap(({ key, onRestore }) => (onRestore === policy ? [key] : []));

import { hasConflict } from './conflict.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { BackupStatus, MemberStatus, Observation, OtherStoreStatus, ProofObservation } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

/** Yields the problems of the backup. */
export function* diagnoseBackup({
  members,
  backup: ofLeader,
  otherGenerations = [],
  otherStores = [],
  lostArchive,
}: Pick<Observation, 'members' | 'backup' | 'otherGenerations' | 'otherStores' | 'lostArchive'>): Iterable<Problem> {
  if (members.every(({ backup }) => backup === undefined)) {
    if (lostArchive) yield problemOf('backup-ended', 'the cluster has had no backup since it was restored');
    return;
  }
  const keyless = members.find(({ backup }) => backup?.keyMissing);
  if (keyless?.certificate !== undefined)
    yield problemOf(
      'backup-unencrypted',
      'the archive is not encrypted, so it lacks the CAs and keys, and cannot restore the cluster',
      ENCRYPT_MASTERS,
    );
  else if (keyless !== undefined)
    yield problemOf('backup-unencrypted', 'the archive has no key, so its readers can read all data');
  yield* diagnoseOtherStores(otherStores);
  for (const { name, backup, keelsonVersion } of members) {
    if (backup?.conflict && hasConflict({ otherGenerations })) continue;
    if (backup?.conflict)
      yield problemOf(
        'backup-failing',
        `${name} shares its archive with another cluster`,
        'if you have just stopped the other cluster, wait: it counts for ten minutes after its last write. If this master was replaced by a restore or has lost its data, stop it and join again; otherwise give each cluster its own --backup-url; to find a later timeline of a copy or of replaced masters, run keelson backup list, and delete that timeline (docs/backup/generations.md#timelines)',
      );
    else if (backup?.failing) yield problemOf('backup-failing', `${name} cannot use the archive`);
    else if (backup === undefined && keelsonVersion !== undefined)
      yield problemOf('backup-missing', `${name} has no backup, so nothing is archived whenever it leads`);
  }
  for (const { name } of findUnshared(members, ofLeader))
    yield problemOf(
      'backup-unshared',
      `${name} does not see what the leader has archived, so they may not share the archive`,
    );
  if (ofLeader?.broken) yield problemOf('backup-broken', 'an object that a restore needs is missing or damaged');
  else if (ofLeader?.revision === 0) yield problemOf('backup-stale', 'nothing is archived yet');
  else if (ofLeader !== undefined && ofLeader.lagSeconds > STATUS_LIMITS.backupLagSeconds)
    yield problemOf('backup-stale', `the archive lacks the last ${Math.round(ofLeader.lagSeconds)} s`);
  else if (ofLeader?.proof?.proven === false && !ofLeader.keyMissing)
    yield problemOf('backup-unproven', `the backup is not proven: ${describeProof(ofLeader.proof)}`);
}

/** Yields the stores whose objects a restore would lack. Events expire anyway, and the backup of an etcd is not known. */
function* diagnoseOtherStores(stores: readonly OtherStoreStatus[]): Iterable<Problem> {
  for (const { resources, status } of stores) {
    const hasNone = status?.members.every(({ keelsonVersion, backup }) => keelsonVersion && !backup);
    if (hasNone && resources.some((resource) => resource !== 'events'))
      yield problemOf(
        'backup-missing',
        `the store for ${resources.join(', ')} has no backup, so a restore would lack those`,
      );
  }
}

const ENCRYPT_MASTERS =
  'create a key with "(umask 077; openssl rand -base64 32 > backup.key)", and copy it to a place outside the cluster; then, with a new URL, run keelson config set backup-url=URL backup-key-file=backup.key backup-encryption=true';

/** Describes the backup and its last proof, in one sentence each. */
export function describeBackup(backup: BackupStatus): readonly string[] {
  const { timeline, revision, lagSeconds, failing, broken, conflict, proof } = backup;
  const reach =
    revision === 0 ? 'nothing is archived yet' : `archived up to revision ${revision} in timeline ${timeline}`;
  const state = `${broken ? 'BROKEN until a new base is complete' : reach}, ${lagSeconds.toFixed(1)} s behind`;
  const failure = failing ? "FAILING, see the leader's log; " : '';
  return [
    `Backup: ${conflict ? 'CONFLICT, another cluster uses the same --backup-url; ' : failure}${state}.`,
    `Proof: ${proof === undefined ? 'none is scheduled, so run keelson backup drill' : describeProof(proof)}.`,
  ];
}

/** Describes the masters' local snapshots in one sentence, if they have any. */
export function describeLocalSnapshots(members: readonly MemberStatus[]): readonly string[] {
  const places = members.flatMap(({ name, localSnapshots: saved }) =>
    saved === undefined ? [] : `${saved.count} on ${name} (newest ${formatAge(saved.ageSeconds)} ago)`,
  );
  return places.length === 0 ? [] : [`Local snapshots: ${places.join(', ')}. They are lost with their machines.`];
}

/** Describes the last proof, and the attempts since. */
function describeProof({ ageSeconds, last, prover, obstacle }: ProofObservation): string {
  const since = [
    ...(obstacle === undefined ? [] : [`the last attempt could not run on ${obstacle}`]),
    ...(prover === undefined ? [] : [`${prover} is trying a restore now`]),
  ];
  if (ageSeconds === undefined) return ['no restore of the newest base has been tried yet', ...since].join('; ');
  const when = `${formatAge(ageSeconds)} ago`;
  if (last === undefined) return `a restore was tried ${when}`;
  const result = last.ok
    ? `${last.master} restored revision ${last.revision} with ${last.objects} objects ${when}, in ${(last.tookMs / 1000).toFixed(1)} s`
    : `a restore FAILED on ${last.master} ${when}: ${last.problem}`;
  return [result, ...since].join('; ');
}

/** Returns the members that do not see the leader's uploads, unless another problem explains that. */
export function findUnshared(
  members: readonly MemberStatus[],
  ofLeader: BackupStatus | undefined,
): readonly MemberStatus[] {
  if (ofLeader === undefined || ofLeader.failing || ofLeader.revision === 0) return [];
  if (ofLeader.lagSeconds > STATUS_LIMITS.backupLagSeconds) return [];
  return members.filter(({ backup, leaderId }) => backup?.shared === false && !backup.failing && leaderId !== null);
}

function formatAge(seconds: number): string {
  if (seconds < 120) return `${Math.round(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

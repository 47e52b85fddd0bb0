import { STATUS_LIMITS } from './limits.ts';
import type { BackupStatus, MemberStatus, ProofObservation } from './observation.ts';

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

/** Describes the last proof, and the attempts since. */
export function describeProof({ ageSeconds, last, prover, obstacle }: ProofObservation): string {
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

import { type FieldError, fieldDuplicate, fieldInvalid, fieldInvalidAsWhole, fieldRequired } from '../../errors.ts';
import { goForm } from '../meta/go-form.ts';
import { nonNegative, same } from '../meta/rules.ts';
import { commonIndex, countIndexes } from './indexes.ts';
import {
  type Job,
  type JobCondition,
  type JobStatus,
  type UncountedTerminatedPods,
  uncountedTerminatedPods,
} from './job.ts';

/**
 * Validates a Job's status. Any controller can manage a Job, so the server enforces the same transitions for all. Most
 * rules apply only when their fields have changed: a change of the spec may violate them temporarily, and other status
 * updates must still succeed. Source: Kubernetes apis/batch/validation ValidateJobStatusUpdate, registry/batch/job
 * getStatusValidationOptions.
 */
export function validateJobStatusUpdate(next: Job, old: Job): readonly FieldError[] {
  const change = changeOf(next, old);
  return [
    ...validateNumbers(next.status),
    ...validateUncounted(next.status.uncountedTerminatedPods),
    ...validateOutcome(change),
    ...validateFinished(change),
    ...validateIndexSets(change),
    ...validatePodCounts(change),
    ...validateCriteria(next),
    ...validateTransition(change),
  ];
}

type ConditionType = 'Complete' | 'Failed' | 'FailureTarget' | 'SuccessCriteriaMet' | 'Suspended';

export const isConditionTrue = (conditions: readonly JobCondition[] | undefined, wanted: ConditionType): boolean =>
  (conditions ?? []).some(({ type, status }) => type === wanted && status === 'True');

interface StatusChange {
  readonly next: Job;
  readonly old: Job;
  /** Reports whether one of these status fields has changed. */
  readonly changes: (...fields: readonly (keyof JobStatus)[]) => boolean;
  /** Reports whether one of these conditions has become true or stopped being true. */
  readonly turns: (...types: readonly ConditionType[]) => boolean;
  readonly is: (type: ConditionType) => boolean;
  readonly isFinished: boolean;
  readonly finishes: boolean;
}

function changeOf(next: Job, old: Job): StatusChange {
  const is = (type: ConditionType): boolean => isConditionTrue(next.status.conditions, type);
  const was = (type: ConditionType): boolean => isConditionTrue(old.status.conditions, type);
  const isFinished = is('Complete') || is('Failed');
  return {
    next,
    old,
    changes: (...fields) => fields.some((field) => !same(next.status[field], old.status[field])),
    turns: (...types) => types.some((type) => is(type) !== was(type)),
    is,
    isFinished,
    finishes: isFinished !== (was('Complete') || was('Failed')),
  };
}

const conditionsError = (why: string): FieldError => fieldInvalidAsWhole('status.conditions', why);

const validateNumbers = (status: JobStatus): readonly FieldError[] =>
  (['active', 'succeeded', 'failed', 'ready', 'terminating'] as const).flatMap((count) =>
    nonNegative(status[count], `status.${count}`),
  );

function validateUncounted(pods: UncountedTerminatedPods | undefined): readonly FieldError[] {
  const errors: FieldError[] = [];
  const seen = new Set<string>();
  for (const list of ['succeeded', 'failed'] as const) {
    for (const [i, uid] of (pods?.[list] ?? []).entries()) {
      const field = `status.uncountedTerminatedPods.${list}[${i}]`;
      if (uid === '') errors.push(fieldInvalid(field, uid, 'must not be empty'));
      else if (seen.has(uid)) errors.push(fieldDuplicate(field, uid));
      seen.add(uid);
    }
  }
  return errors;
}

/** Validation of the status of a Job that completed or failed. */
function validateOutcome({ next, changes, turns, is }: StatusChange): readonly FieldError[] {
  const { startTime, completionTime } = next.status;
  const errors: FieldError[] = [];
  const field = 'status.completionTime';
  if (turns('Complete', 'Failed') && is('Complete') && is('Failed'))
    errors.push(conditionsError('cannot set Complete=True and Failed=true conditions'));
  if (turns('Complete', 'FailureTarget') && is('Complete') && is('FailureTarget'))
    errors.push(conditionsError('cannot set Complete=True and FailureTarget=true conditions'));
  if (turns('Complete') || changes('completionTime')) {
    const why = 'cannot set completionTime when there is no Complete=True condition';
    if (completionTime !== undefined && !is('Complete')) errors.push(fieldInvalid(field, completionTime, why));
    if (completionTime === undefined && is('Complete'))
      errors.push(fieldRequired(field, 'completionTime is required for Complete jobs'));
  }
  if (changes('startTime', 'completionTime') && Date.parse(completionTime ?? '') < Date.parse(startTime ?? ''))
    errors.push(fieldInvalid(field, completionTime, 'must be equal to or after `startTime`'));
  if ((turns('Failed') || changes('failedIndexes')) && is('Failed') && !is('FailureTarget'))
    errors.push(conditionsError('cannot set Failed=True condition without the FailureTarget=true condition'));
  if (turns('Complete', 'SuccessCriteriaMet') && is('Complete') && !is('SuccessCriteriaMet'))
    errors.push(conditionsError('cannot set Complete=True condition without the SuccessCriteriaMet=true condition'));
  return errors;
}

/** A finished Job has a start time and no Pods that are still counted as running. */
function validateFinished({ next, changes, isFinished, finishes }: StatusChange): readonly FieldError[] {
  if (!isFinished) return [];
  const { active = 0, startTime, uncountedTerminatedPods: uncounted } = next.status;
  const { suspend, completions } = next.spec;
  const errors: FieldError[] = [];
  if ((finishes || changes('active')) && active > 0)
    errors.push(fieldInvalid('status.active', active, 'active>0 is invalid for finished job'));
  const needsNoStart = suspend === true && completions === 0;
  if ((finishes || changes('startTime')) && !needsNoStart && startTime === undefined)
    errors.push(fieldRequired('status.startTime', 'startTime is required for finished job'));
  const left = (uncounted?.failed ?? []).length + (uncounted?.succeeded ?? []).length;
  if ((finishes || changes('uncountedTerminatedPods')) && left > 0) {
    const internal = goForm(uncounted, uncountedTerminatedPods);
    errors.push(fieldInvalid('status.uncountedTerminatedPods', internal, 'must be empty for finished job'));
  }
  return errors;
}

function validateIndexSets({ next, changes }: StatusChange): readonly FieldError[] {
  const { completedIndexes = '', failedIndexes } = next.status;
  const { completions, completionMode, backoffLimitPerIndex } = next.spec;
  const errors: FieldError[] = [];
  const parse = (name: 'completedIndexes' | 'failedIndexes', text: string): void => {
    const count = countIndexes(text, completions ?? 0);
    if (typeof count !== 'number')
      errors.push(fieldInvalid(`status.${name}`, text, `error parsing ${name}: ${count.problem}`));
  };
  const failedField = 'status.failedIndexes';
  const completedChange = changes('completedIndexes');
  const failedChange = changes('failedIndexes');
  const hasLimit = backoffLimitPerIndex !== undefined;
  if (completedChange && completions !== undefined) parse('completedIndexes', completedIndexes);
  if (failedChange && completions !== undefined && hasLimit) parse('failedIndexes', failedIndexes ?? '');
  if (completedChange && completedIndexes !== '' && completionMode !== 'Indexed') {
    const why = 'cannot set non-empty completedIndexes when non-indexed completion mode';
    errors.push(fieldInvalid('status.completedIndexes', completedIndexes, why));
  }
  if (failedIndexes === undefined) return errors;
  if (failedChange && !hasLimit) {
    const why = 'cannot set non-null failedIndexes when backoffLimitPerIndex is null';
    errors.push(fieldInvalid(failedField, failedIndexes, why));
  }
  if ((completedChange || failedChange) && completions !== undefined) {
    const common = commonIndex(completedIndexes, failedIndexes, completions);
    const why = `failedIndexes and completedIndexes overlap at index: ${common}`;
    if (common !== undefined) errors.push(fieldInvalid(failedField, failedIndexes, why));
  }
  return errors;
}

function validatePodCounts({ next, changes, isFinished, finishes }: StatusChange): readonly FieldError[] {
  const { terminating = 0, ready, active = 0 } = next.status;
  const errors: FieldError[] = [];
  if ((finishes || changes('terminating')) && isFinished && terminating > 0)
    errors.push(fieldInvalid('status.terminating', terminating, 'terminating>0 is invalid for finished job'));
  if (changes('ready', 'active') && ready !== undefined && ready > active)
    errors.push(fieldInvalid('status.ready', ready, 'cannot set more ready pods than active'));
  return errors;
}

/** Rules that are always applied. */
function validateCriteria({ spec, status }: Job): readonly FieldError[] {
  const is = (type: ConditionType): boolean => isConditionTrue(status.conditions, type);
  const errors: FieldError[] = [];
  if (is('SuccessCriteriaMet') && is('Failed'))
    errors.push(conditionsError('cannot set SuccessCriteriaMet=True and Failed=true conditions'));
  if (is('SuccessCriteriaMet') && is('FailureTarget'))
    errors.push(conditionsError('cannot set SuccessCriteriaMet=True and FailureTarget=true conditions'));
  if (spec.successPolicy !== undefined && is('Complete') && !is('SuccessCriteriaMet')) {
    const why = 'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True';
    errors.push(conditionsError(why));
  }
  return errors;
}

/** A finished Job stays finished, and its counters never decrease. */
function validateTransition({ next, old, changes, is }: StatusChange): readonly FieldError[] {
  const errors: FieldError[] = [];
  const was = (type: ConditionType): boolean => isConditionTrue(old.status.conditions, type);
  for (const type of ['Failed', 'Complete', 'FailureTarget'] as const)
    if (was(type) && !is(type)) errors.push(conditionsError(`cannot disable the terminal ${type}=True condition`));
  const { failed = 0, succeeded = 0, completionTime, startTime } = next.status;
  if (failed < (old.status.failed ?? 0))
    errors.push(fieldInvalid('status.failed', failed, 'cannot decrease the failed counter'));
  // An Indexed Job whose completions equal its parallelism can be scaled down.
  const { completionMode, completions, parallelism, suspend } = next.spec;
  const isElastic = completionMode === 'Indexed' && completions === parallelism;
  if (!isElastic && succeeded < (old.status.succeeded ?? 0))
    errors.push(fieldInvalid('status.succeeded', succeeded, 'cannot decrease the succeeded counter'));
  const hadCompleted = old.status.completionTime !== undefined;
  if (completionTime !== undefined && hadCompleted && changes('completionTime'))
    errors.push(fieldInvalid('status.completionTime', completionTime, 'field is immutable'));
  const resumes =
    was('Suspended') &&
    (next.status.conditions ?? []).some(({ type, status }) => type === 'Suspended' && status === 'False');
  if (changes('startTime') && !resumes && old.status.startTime !== undefined && suspend !== true) {
    const why = 'field is immutable for unsuspended job once set';
    errors.push(fieldInvalid('status.startTime', startTime, why));
  }
  if (was('SuccessCriteriaMet') && !is('SuccessCriteriaMet'))
    errors.push(conditionsError('cannot disable the SuccessCriteriaMet=True condition'));
  if (was('Complete') && !was('SuccessCriteriaMet') && is('SuccessCriteriaMet')) {
    const why = 'cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions';
    errors.push(conditionsError(why));
  }
  return errors;
}

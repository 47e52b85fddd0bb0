import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired, fieldTooLong } from '../../errors.ts';
import { labelSelector, type ObjectMeta } from '../../scheme/meta-v1.ts';
import { dns1123Label } from '../../scheme/names.ts';
import { validatePodTemplate } from '../core/pod-spec/validation.ts';
import { goForm, inKeyOrder } from '../meta/go-form.ts';
import { selects, validateLabelSelector } from '../meta/label-selector.ts';
import { domainPrefixedPath, nonNegative } from '../meta/rules.ts';
import { type Job, type JobSpec, successPolicy } from './job.ts';
import { validatePodFailurePolicy, validateSuccessPolicy } from './pod-policies.ts';

/** Validation of Jobs and of the templates of CronJobs. Source: Kubernetes apis/batch/validation. */

/** The labels of a Job's Pods, each with its legacy name without a prefix. */
export const CONTROLLER_UID_LABEL = 'batch.kubernetes.io/controller-uid';
export const JOB_NAME_LABEL = 'batch.kubernetes.io/job-name';
export const OLD_CONTROLLER_UID_LABEL = 'controller-uid';
export const OLD_JOB_NAME_LABEL = 'job-name';

/** Limits that keep the index lists in a status short. */
const MOST = {
  indexedParallelism: 100_000,
  failedIndexes: 100_000,
  /** From this number of completions, the two limits below apply to Jobs with a backoff limit per index. */
  completions: 100_000,
  parallelismOfLarge: 10_000,
  failedIndexesOfLarge: 10_000,
  managedByBytes: 63,
} as const;

/** `prefixedLabels`: the template must have the labels with a prefix, too (Jobs of old servers lack them). */
export function validateJob(job: Job, prefixedLabels: boolean): readonly FieldError[] {
  return [
    ...validateGeneratedSelector(job, prefixedLabels),
    ...validateWholeSpec(job.spec, 'spec'),
    ...validateHostNames(job),
  ];
}

/** Validates the generated selector and its labels, unless the client chose a manual selector. */
function validateGeneratedSelector({ metadata, spec }: Job, prefixedLabels: boolean): readonly FieldError[] {
  if (spec.manualSelector === true || spec.selector === undefined) return [];
  const { name = '', uid = '' } = metadata;
  const expected: Record<string, string> = { [OLD_CONTROLLER_UID_LABEL]: uid, [OLD_JOB_NAME_LABEL]: name };
  if (prefixedLabels) Object.assign(expected, { [CONTROLLER_UID_LABEL]: uid, [JOB_NAME_LABEL]: name });
  const errors = Object.entries(expected).flatMap(([label, value]) =>
    validateHasLabel(spec.template.metadata, label, value),
  );
  if (validateLabelSelector(spec.selector, '').length === 0 && !selects(spec.selector, expected))
    errors.push(fieldInvalid('spec.selector', goForm(spec.selector, labelSelector), '`selector` not auto-generated'));
  return errors;
}

function validateHasLabel({ labels }: ObjectMeta, label: string, value: string): readonly FieldError[] {
  const field = `spec.template.metadata.labels[${label}]`;
  const found = labels?.[label];
  if (found === undefined) return [fieldRequired(field, `must be '${value}'`)];
  return found === value ? [] : [fieldInvalid(field, inKeyOrder(labels), `must be '${value}'`)];
}

/** The Pod of each index is named after the Job and the index, and has that as its host name. */
export function validateHostNames({ metadata: { name = '' }, spec }: Job): readonly FieldError[] {
  if (spec.completionMode !== 'Indexed' || (spec.completions ?? 0) <= 0) return [];
  const longest = `${name}-${(spec.completions ?? 0) - 1}`;
  if (dns1123Label(longest).length === 0) return [];
  return [fieldInvalid('metadata.name', name, `will not able to create pod with invalid DNS label: ${longest}`)];
}

/** Validates the spec of a Job, including its selector. */
export function validateWholeSpec(spec: JobSpec, field: string): readonly FieldError[] {
  const { selector, template } = spec;
  const errors = [...validateJobSpec(spec, field)];
  const selectorErrors = validateLabelSelector(selector, `${field}.selector`);
  if (selector === undefined) errors.push(fieldRequired(`${field}.selector`, ''));
  else errors.push(...selectorErrors);
  const { labels } = template.metadata;
  if (selectorErrors.length === 0 && !selects(selector, labels)) {
    const why = '`selector` does not match template `labels`';
    errors.push(fieldInvalid(`${field}.template.metadata.labels`, inKeyOrder(labels), why));
  }
  return errors;
}

/** Validates the spec in the template of a CronJob, which has no selector yet. */
export function validateJobSpec(spec: JobSpec, field: string): readonly FieldError[] {
  const { podFailurePolicy, completionMode } = spec;
  const errors = [
    ...validateNumbers(spec, field),
    ...validateManager(spec.managedBy, `${field}.managedBy`),
    ...validateCompletionMode(spec, field),
  ];
  if (podFailurePolicy !== undefined) errors.push(...validatePodFailurePolicy(spec, `${field}.podFailurePolicy`));
  if (spec.successPolicy !== undefined && completionMode !== 'Indexed')
    errors.push(
      fieldInvalid(
        `${field}.successPolicy`,
        goForm(spec.successPolicy, successPolicy),
        'requires indexed completion mode',
      ),
    );
  else if (spec.successPolicy !== undefined) errors.push(...validateSuccessPolicy(spec, `${field}.successPolicy`));
  return [
    ...errors,
    ...validateReplacement(spec, `${field}.podReplacementPolicy`),
    ...validatePodTemplate(spec.template, `${field}.template`),
    ...validateRestartPolicy(spec, `${field}.template.spec.restartPolicy`),
  ];
}

function validateNumbers(spec: JobSpec, field: string): readonly FieldError[] {
  const counts = [
    'parallelism',
    'completions',
    'activeDeadlineSeconds',
    'backoffLimit',
    'ttlSecondsAfterFinished',
    'backoffLimitPerIndex',
    'maxFailedIndexes',
  ] as const;
  const errors = counts.flatMap((count) => nonNegative(spec[count], `${field}.${count}`));
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined)
    errors.push(fieldRequired(`${field}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified'));
  return errors;
}

function validateManager(manager: string | undefined, field: string): readonly FieldError[] {
  if (manager === undefined) return [];
  const errors = [...domainPrefixedPath(manager, field)];
  if (manager.length > MOST.managedByBytes) errors.push(fieldTooLong(field, MOST.managedByBytes));
  return errors;
}

function validateCompletionMode(spec: JobSpec, field: string): readonly FieldError[] {
  const { completionMode = 'NonIndexed' } = spec;
  if (completionMode === 'Indexed') return validateIndexed(spec, field);
  if (completionMode !== 'NonIndexed')
    return [fieldNotSupported(`${field}.completionMode`, completionMode, ['NonIndexed', 'Indexed'])];
  return (['backoffLimitPerIndex', 'maxFailedIndexes'] as const)
    .filter((name) => spec[name] !== undefined)
    .map((name) => fieldInvalid(`${field}.${name}`, spec[name], 'requires indexed completion mode'));
}

function validateIndexed(spec: JobSpec, field: string): readonly FieldError[] {
  const { completions, maxFailedIndexes, backoffLimitPerIndex } = spec;
  const errors: FieldError[] = [];
  const bound = (name: 'parallelism' | 'maxFailedIndexes', most: number, when = ''): void => {
    if ((spec[name] ?? 0) > most)
      errors.push(fieldInvalid(`${field}.${name}`, spec[name], `must be less than or equal to ${most}${when}`));
  };
  if (completions === undefined) errors.push(fieldRequired(`${field}.completions`, 'when completion mode is Indexed'));
  bound('parallelism', MOST.indexedParallelism, ' when completion mode is Indexed');
  if (completions !== undefined && (maxFailedIndexes ?? completions) > completions) {
    const why = 'must be less than or equal to completions';
    errors.push(fieldInvalid(`${field}.maxFailedIndexes`, maxFailedIndexes, why));
  }
  bound('maxFailedIndexes', MOST.failedIndexes);
  if ((completions ?? 0) <= MOST.completions || backoffLimitPerIndex === undefined) return errors;
  const when = ` when completions are above ${MOST.completions} and used with backoff limit per index`;
  if (maxFailedIndexes === undefined) {
    const why = `must be specified when completions is above ${MOST.completions}`;
    errors.push(fieldRequired(`${field}.maxFailedIndexes`, why));
  }
  bound('parallelism', MOST.parallelismOfLarge, when);
  bound('maxFailedIndexes', MOST.failedIndexesOfLarge, when);
  return errors;
}

function validateReplacement(
  { podReplacementPolicy: policy, podFailurePolicy }: JobSpec,
  field: string,
): readonly FieldError[] {
  // A terminating Pod could still fail in a way that the failure policy has a rule for.
  const known = podFailurePolicy === undefined ? ['Failed', 'TerminatingOrFailed'] : ['Failed'];
  return policy === undefined || known.includes(policy) ? [] : [fieldNotSupported(field, policy, known)];
}

function validateRestartPolicy({ template, podFailurePolicy }: JobSpec, field: string): readonly FieldError[] {
  const { restartPolicy = '' } = template.spec;
  if (restartPolicy === 'Always' || restartPolicy === '')
    return [fieldRequired(field, 'valid values: "OnFailure", "Never"')];
  if (restartPolicy !== 'OnFailure' && restartPolicy !== 'Never')
    return [fieldNotSupported(field, restartPolicy, ['OnFailure', 'Never'])];
  if (podFailurePolicy === undefined || restartPolicy === 'Never') return [];
  return [fieldInvalid(field, restartPolicy, 'only "Never" is supported when podFailurePolicy is specified')];
}

import type { FieldError } from '../../errors.ts';
import { fieldInvalid } from '../../errors.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { JsonObject } from '../../scheme/json.ts';
import { labelSelector } from '../../scheme/meta-v1.ts';
import type { Container } from '../core/pod-spec/containers.ts';
import { type PodSpec, type PodTemplateSpec, podSpec, podTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { serves } from '../gates/serving.ts';
import { immutable } from '../meta/rules.ts';
import { type Job, type JobSpec, jobSpec } from './job.ts';
import {
  CONTROLLER_UID_LABEL,
  JOB_NAME_LABEL,
  validateHostNames,
  validateJob,
  validateWholeSpec,
} from './job-rules.ts';
import { isConditionTrue } from './job-status-rules.ts';

/** Rules for changes of a Job. Source: Kubernetes apis/batch/validation ValidateJobUpdate, registry/batch/job. */
export function validateJobUpdate(next: Job, old: Job): readonly FieldError[] {
  const { labels = {} } = old.spec.template.metadata;
  const hasPrefixedLabels = labels[JOB_NAME_LABEL] !== undefined && labels[CONTROLLER_UID_LABEL] !== undefined;
  const isCheckedAsNew = serves({ until: '1.36' });
  return [
    ...(isCheckedAsNew ? validateJob(next, hasPrefixedLabels) : []),
    ...validateWholeSpec(next.spec, 'spec'),
    ...validateCompletions(next.spec, old.spec),
    ...immutable(next.spec.selector, old.spec.selector, 'spec.selector', labelSelector),
    ...validateTemplateChange(next.spec.template, old),
    ...(['completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy', 'successPolicy'] as const).flatMap(
      (field) => immutable(next.spec[field], old.spec[field], `spec.${field}`, jobSpec.properties?.[field]),
    ),
    ...(isCheckedAsNew ? [] : validateHostNames(next)),
  ];
}

function validateCompletions(next: JobSpec, old: JobSpec): readonly FieldError[] {
  if (next.completionMode !== 'Indexed') return immutable(next.completions, old.completions, 'spec.completions');
  const { completions, parallelism } = next;
  if (completions === undefined || completions === old.completions || completions === parallelism) return [];
  const why = 'can only be modified in tandem with spec.parallelism';
  return [fieldInvalid('spec.completions', completions, why)];
}

/** While a Job is suspended and has no Pods, the scheduling fields and resources of its template can change. */
function validateTemplateChange(next: PodTemplateSpec, { spec, status }: Job): readonly FieldError[] {
  const isIdle =
    (status.startTime === undefined || isConditionTrue(status.conditions, 'Suspended')) && (status.active ?? 0) === 0;
  const isSuspended = spec.suspend === true;
  const mayMove = serves({ gate: 'MutableSchedulingDirectivesForSuspendedJobs' })
    ? isIdle
    : status.startTime === undefined;
  const before = isSuspended && mayMove ? withDirectives(spec.template, next) : spec.template;
  if (isSuspended && isIdle && serves({ gate: 'MutablePodResourcesForSuspendedJobs' }))
    return immutable(next.spec, withResources(before.spec, next.spec), 'spec.template.spec', podSpec);
  return immutable(next, before, 'spec.template', podTemplateSpec);
}

/** Returns a template with the labels, annotations and scheduling fields of `from`. */
function withDirectives({ metadata, spec }: PodTemplateSpec, from: PodTemplateSpec): PodTemplateSpec {
  const { labels, annotations } = from.metadata;
  return { metadata: { ...metadata, labels, annotations }, spec: withScheduling(spec, from.spec) };
}

/** `spec` with the scheduling fields of `from`. */
function withScheduling(spec: PodSpec, from: PodSpec): PodSpec {
  const result = { ...spec };
  for (const field of ['nodeSelector', 'tolerations', 'schedulingGates'] as const)
    Object.assign(result, { [field]: from[field] });
  const { nodeAffinity: _, ...others } = spec.affinity ?? {};
  const nodeAffinity = from.affinity?.nodeAffinity;
  const affinity = { ...others, ...(nodeAffinity === undefined ? {} : { nodeAffinity }) };
  const isEmpty = Object.keys(affinity).length === 0;
  result.affinity = isEmpty && from.affinity === undefined ? undefined : affinity;
  return result;
}

/** Returns `spec` with the resources of the containers in `from` that have the same name and index. */
function withResources(spec: PodSpec, from: PodSpec): PodSpec {
  const take = (own: readonly Container[] | null | undefined, theirs: readonly Container[] | null | undefined) =>
    own?.length !== theirs?.length
      ? own
      : own?.map((container, i) => {
          const other = theirs?.[i];
          return other?.name === container.name ? { ...container, resources: other.resources } : container;
        });
  const result = copyJson(spec as JsonObject) as PodSpec;
  return Object.assign(result, {
    containers: take(spec.containers, from.containers),
    ...(spec.initContainers === undefined ? {} : { initContainers: take(spec.initContainers, from.initContainers) }),
  });
}

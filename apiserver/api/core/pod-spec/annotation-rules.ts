import { type FieldError, fieldInvalid } from '../../../errors.ts';
import type { ObjectMeta } from '../../../scheme/meta-v1.ts';
import { listInAnnotation } from '../../meta/json-annotation.ts';
import { validateTolerations } from '../toleration-rules.ts';
import type { PodSpec } from './pod-spec.ts';
import { validateProfileAnnotations } from './profile-rules.ts';
import { toleration } from './scheduling.ts';
import type { Errors } from './text-rules.ts';

/** Marks the mirror of a static Pod, which the API shows but cannot change. */
export const MIRROR = 'kubernetes.io/config.mirror';
const TOLERATIONS = 'scheduler.alpha.kubernetes.io/tolerations';
const DELETION_COST = 'controller.kubernetes.io/pod-deletion-cost';

/**
 * Validates the annotations that affect a Pod. Source: Kubernetes apis/core/validation ValidatePodSpecificAnnotations.
 */
export function validatePodAnnotations(metadata: ObjectMeta, spec: PodSpec, field: string): Errors {
  const { annotations = {} } = metadata;
  const errors: FieldError[] = [];
  const mirror = annotations[MIRROR];
  if (mirror !== undefined && !spec.nodeName)
    errors.push(fieldInvalid(`${field}[${MIRROR}]`, mirror, 'must set spec.nodeName if mirror pod annotation is set'));
  const tolerations = listInAnnotation(annotations[TOLERATIONS], toleration);
  const ofTolerations =
    'problem' in tolerations
      ? [fieldInvalid(field, TOLERATIONS, tolerations.problem)]
      : validateTolerations(tolerations, `${field}.${TOLERATIONS}`);
  const cost = annotations[DELETION_COST];
  if (cost !== undefined && !isInt32(cost))
    errors.push(fieldInvalid(`${field}[${DELETION_COST}]`, cost, 'must be a 32bit integer'));
  return [...errors, ...ofTolerations, ...validateProfileAnnotations(metadata, spec, field)];
}

const isInt32 = (text: string): boolean =>
  /^(0|-\d+|[1-9]\d*)$/.test(text) && Number(text) >= -(2 ** 31) && Number(text) < 2 ** 31;

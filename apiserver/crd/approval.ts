import type { CustomResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { type FieldError, fieldInvalid, fieldRequired, goQuoted } from '../errors.ts';
import { formatAccepts } from '../scheme/formats.ts';
import type { Condition } from './conditions.ts';

/** Groups of *.k8s.io and *.kubernetes.io need a link to their approval, or the word `unapproved`. Source: KEP-1111. */

const ANNOTATION = 'api-approved.kubernetes.io';
const NEEDED = `protected groups must have approval annotation "${ANNOTATION}"`;
const SEE = 'see https://github.com/kubernetes/enhancements/pull/1111';

/** Returns the condition that reports the approval; undefined for a group that needs none. */
export function approvalCondition({ spec, metadata }: CustomResourceDefinition): Condition | undefined {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(spec.group)) return undefined;
  const value = metadata.annotations?.[ANNOTATION] ?? '';
  const failed = { type: 'KubernetesAPIApprovalPolicyConformant', status: 'False' } as const;
  if (value === '') return { ...failed, reason: 'MissingAnnotation', message: `${NEEDED}, ${SEE}` };
  if (value.startsWith('unapproved'))
    return { ...failed, reason: 'UnapprovedAnnotation', message: `not approved: ${goQuoted(value)}` };
  if (/^[^:/]+:\/\/[^/?]/.test(value) && formatAccepts('uri', value))
    return { ...failed, status: 'True', reason: 'ApprovedAnnotation', message: `approved in ${value}` };
  const message = `${NEEDED} with either a URL or a reason starting with "unapproved", ${SEE}`;
  return { ...failed, reason: 'InvalidAnnotation', message };
}

/** Validates the annotation. An update may leave it as missing or invalid as it was. */
export function approvalErrors(crd: CustomResourceDefinition, old?: CustomResourceDefinition): readonly FieldError[] {
  const { reason, message = '' } = approvalCondition(crd) ?? {};
  if (old !== undefined && approvalCondition({ ...crd, metadata: old.metadata })?.reason === reason) return [];
  const path = `metadata.annotations[${ANNOTATION}]`;
  if (reason === 'MissingAnnotation') return [fieldRequired(path, message)];
  return reason === 'InvalidAnnotation' ? [fieldInvalid(path, crd.metadata.annotations?.[ANNOTATION], message)] : [];
}

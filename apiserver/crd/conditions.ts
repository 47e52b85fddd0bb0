import type { CustomResourceDefinition, CustomResourceDefinitionCondition } from '../api/apiextensions/crd-schema.ts';

export type ConditionType =
  | 'Established'
  | 'NamesAccepted'
  | 'NonStructuralSchema'
  | 'Terminating'
  | 'KubernetesAPIApprovalPolicyConformant';

/** One condition of a CRD's status. */
export interface Condition {
  readonly type: ConditionType;
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

export const conditionOf = (
  { status }: CustomResourceDefinition,
  type: ConditionType,
): CustomResourceDefinitionCondition | undefined => status.conditions?.find((condition) => condition.type === type);

export const isTrue = (crd: CustomResourceDefinition, type: ConditionType): boolean =>
  conditionOf(crd, type)?.status === 'True';

/** Reports whether a CRD's resources are served. A CRD with an invalid caBundle is, although it is not established. */
export const isServed = (crd: CustomResourceDefinition): boolean =>
  isTrue(crd, 'Established') || isTrue(crd, 'NamesAccepted');

/** Sets a condition in place; its transition time moves only when its status does. Reports whether anything changed. */
export function setCondition(crd: CustomResourceDefinition, condition: Condition, now: string): boolean {
  const { type, status, reason, message } = condition;
  const conditions = crd.status.conditions ?? [];
  const old = conditionOf(crd, type);
  if (old?.status === status && old.reason === reason && old.message === message) return false;
  const lastTransitionTime = old?.status === status ? (old.lastTransitionTime ?? now) : now;
  const next: CustomResourceDefinitionCondition = { type, status, lastTransitionTime, reason, message };
  crd.status.conditions =
    old === undefined ? [...conditions, next] : conditions.map((one) => (one === old ? next : one));
  return true;
}

import type { CustomResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { fieldInvalid } from '../errors.ts';
import { approvalCondition } from './approval.ts';
import { type Condition, conditionOf, setCondition } from './conditions.ts';
import { structuralErrors, unsupportedForm } from './structural.ts';

/**
 * Sets the conditions KubernetesAPIApprovalPolicyConformant and NonStructuralSchema in place, and reports whether
 * anything changed. Source: apiextensions apiapproval and nonstructuralschema controllers.
 */
export function reportConformance(crd: CustomResourceDefinition, now: string): boolean {
  const approval = approvalCondition(crd);
  const changed = approval !== undefined && setCondition(crd, approval, now);
  const violations = nonStructuralCondition(crd);
  if (violations !== undefined) return setCondition(crd, violations, now) || changed;
  const outdated = conditionOf(crd, 'NonStructuralSchema');
  if (outdated === undefined) return changed;
  crd.status.conditions = (crd.status.conditions ?? []).filter((condition) => condition !== outdated);
  return true;
}

/** Only a CRD that was created through apiextensions.k8s.io/v1beta1 can have violations. */
function nonStructuralCondition({ spec }: CustomResourceDefinition): Condition | undefined {
  if (!spec.preserveUnknownFields) return undefined;
  const type = 'NonStructuralSchema';
  let errors = [fieldInvalid('spec.preserveUnknownFields', true, 'must be false')];
  for (const [i, { name, schema: { openAPIV3Schema: schema } = {} }] of (spec.versions ?? []).entries()) {
    if (schema === undefined) continue;
    const problem = unsupportedForm(schema);
    if (problem !== undefined) {
      const message = `failed to check validation schema for version ${name}: ${problem}`;
      return { type, status: 'Unknown', reason: 'StructuralError', message };
    }
    errors = errors.concat(structuralErrors(schema, `spec.versions[${i}].schema.openAPIV3Schema`));
  }
  const message = errors.map(({ field, message }) => `${field}: ${message}`).join(', ');
  return { type, status: 'True', reason: 'Violations', message: errors.length === 1 ? message : `[${message}]` };
}

import type {
  ValidatingAdmissionPolicy as Policy,
  Validation,
} from '../../api/admissionregistration/validating-admission-policy.ts';
import type { ValidatingAdmissionPolicyBinding as Binding } from '../../api/admissionregistration/validating-admission-policy-binding.ts';
import { EvaluationError } from '../../cel/errors.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { ApiError, type StatusReason } from '../../errors.ts';
import { PolicyNotes } from '../extensions/audit-notes.ts';
import { type Evaluation, OutOfBudget } from '../extensions/expressions.ts';
import { evaluationOf, policyCases } from '../extensions/policy-cases.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Evaluates ValidatingAdmissionPolicies and takes the actions of their bindings: deny, warn or audit. Source: apiserver
 * pkg/admission/plugin/policy/validating.
 */
export const validatingPolicies = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'ValidatingAdmissionPolicy',
  async validate(request) {
    const notes = new PolicyNotes();
    let denied: ApiError | undefined;
    for (const one of await policyCases<Policy, Binding>('validating', request, services)) {
      const { name = '' } = one.policy.metadata;
      const bound = one.binding === undefined ? '' : ` with binding '${one.binding.metadata.name}'`;
      const subject = `ValidatingAdmissionPolicy '${name}'${bound}`;
      const deny = (message: string, reason?: string): void => {
        denied ??= denial(request, `${subject} denied request: ${message}`, reason);
      };
      // Misconfigurations and failed annotations deny whatever the binding's actions are.
      if ('problem' in one) {
        deny(one.problem);
        continue;
      }
      const { failures, annotations, annotationErrors } = await evaluatePolicy(
        one.policy,
        await evaluationOf(one, request, services),
      );
      const actions = one.binding.spec.validationActions ?? [];
      for (const failure of failures) {
        if (actions.includes('Warn')) request.context.warn(`Validation failed for ${subject}: ${failure.message}`);
        if (actions.includes('Audit')) notes.addFailure(one.binding, failure);
        if (actions.includes('Deny')) deny(failure.message, failure.reason);
      }
      for (const [key, value] of annotations) notes.add(name, key, value);
      for (const message of annotationErrors) deny(message);
    }
    notes.publish(request);
    if (denied !== undefined) throw denied;
  },
});

const CODES: Readonly<Record<string, number>> = { Forbidden: 403, Unauthorized: 401, RequestEntityTooLarge: 413 };

function denial(request: AdmissionRequest, why: string, reason = 'Invalid'): ApiError {
  const { message, details } = refused(request, why);
  return new ApiError(CODES[reason] ?? 422, reason as StatusReason, message, {
    ...details,
    causes: [{ message: why }],
  });
}

interface Failure {
  readonly message: string;
  readonly reason?: string | undefined;
  /** The index of the validation. */
  readonly index: number;
}

interface PolicyResult {
  readonly failures: Failure[];
  readonly annotations: (readonly [key: string, value: string])[];
  readonly annotationErrors: string[];
}

async function evaluatePolicy({ spec }: Policy, evaluation: Evaluation): Promise<PolicyResult> {
  const failsClosed = spec.failurePolicy !== 'Ignore';
  const found: PolicyResult = { failures: [], annotations: [], annotationErrors: [] };
  try {
    if (!(await evaluation.allHold(spec.matchConditions ?? []))) return found;
    const validating = evaluation.withBudget(CEL_LIMITS.objectCost);
    for (const [index, validation] of (spec.validations ?? []).entries()) {
      const result = await validating.resultOf(validation.expression);
      if (result instanceof EvaluationError) {
        if (failsClosed) found.failures.push({ message: result.message, index });
      } else if (result !== true) {
        found.failures.push({ message: await messageOf(validation, validating), reason: validation.reason, index });
      }
    }
    const annotating = evaluation.withBudget(CEL_LIMITS.objectCost);
    for (const { key, valueExpression } of spec.auditAnnotations ?? []) {
      const result = await annotating.resultOf(valueExpression);
      if (result instanceof EvaluationError && failsClosed) found.annotationErrors.push(result.message);
      if (typeof result === 'string' && result.trim() !== '') found.annotations.push([key, result.trim()]);
    }
    return found;
  } catch (error) {
    if (!(error instanceof EvaluationError || error instanceof OutOfBudget)) throw error;
    return {
      failures: failsClosed ? [{ message: error.message, index: 0 }] : [],
      annotations: [],
      annotationErrors: [],
    };
  }
}

async function messageOf(
  { expression, message = '', messageExpression = '' }: Validation,
  evaluation: Evaluation,
): Promise<string> {
  const result = messageExpression.trim() === '' ? '' : await evaluation.resultOf(messageExpression);
  const text = typeof result === 'string' ? result.trim() : '';
  const isUsable = text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= CEL_LIMITS.messageBytes;
  return isUsable ? text : message.trim() || `failed expression: ${expression.trim()}`;
}

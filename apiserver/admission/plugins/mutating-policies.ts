import type {
  Mutation,
  MutatingAdmissionPolicy as Policy,
} from '../../api/admissionregistration/mutating-admission-policy.ts';
import type { MutatingAdmissionPolicyBinding as Binding } from '../../api/admissionregistration/mutating-admission-policy-binding.ts';
import { EvaluationError } from '../../cel/errors.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { jsonOf } from '../../cel/values.ts';
import { ApiError, type StatusReason } from '../../errors.ts';
import { applyJsonPatch } from '../../patch/json-patch.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { Json, KubeObject } from '../../scheme/json.ts';
import { withConfiguration } from '../extensions/apply-configuration.ts';
import { OutOfBudget } from '../extensions/expressions.ts';
import { seenAs } from '../extensions/matching.ts';
import { takeMutation } from '../extensions/mutated-object.ts';
import { evaluationOf, type PolicyCase, policyCases } from '../extensions/policy-cases.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import { Reinvocation } from '../reinvocation.ts';
import type { AdmissionServices } from '../services.ts';

interface Problem {
  readonly message: string;
  readonly reason: StatusReason;
}

/** Applies the mutations of MutatingAdmissionPolicies. Source: apiserver pkg/admission/plugin/policy/mutating. */
export const mutatingPolicies = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'MutatingAdmissionPolicy',
  async mutate(request) {
    const { object } = request;
    if (object === undefined) return;
    const cases = await policyCases<Policy, Binding>('mutating', request, services);
    if (cases.length === 0) return;
    const invoked = (request.reinvocation ?? new Reinvocation()).of('policies', object);
    const misconfigured: Problem[] = [];
    const failed: Problem[] = [];
    let isMutated = false;
    for (const one of cases) {
      const { metadata, spec } = one.policy;
      const names = one.binding
        ? `'${metadata.name}' with binding '${one.binding.metadata.name}'`
        : `"${metadata.name}"`;
      const denied = `policy ${names} denied request`;
      if ('problem' in one) {
        misconfigured.push({ message: `${denied}: ${one.problem}`, reason: 'Forbidden' });
        continue;
      }
      const id = `${names} ${one.params?.metadata?.namespace}/${one.params?.metadata?.name}`;
      if (!invoked.isDue(id)) continue;
      const onError = (error: unknown): false => {
        if (!(error instanceof EvaluationError || error instanceof OutOfBudget)) throw error;
        if (spec.failurePolicy !== 'Ignore') failed.push({ message: `${denied}: ${error.message}`, reason: 'Invalid' });
        return false;
      };
      const { matchConditions = [], mutations = [], reinvocationPolicy } = spec;
      if (matchConditions.length > 0) {
        const evaluation = await evaluationOf(one, request, services);
        if (!(await evaluation.allHold(matchConditions).catch(onError))) continue;
      }
      const before = { ...object };
      for (const mutation of mutations)
        isMutated = (await mutate(mutation, one, request, services).then(() => true, onError)) || isMutated;
      invoked.answered(id, { isEager: reinvocationPolicy === 'IfNeeded', before, after: object });
    }
    const [first, ...others] = [...misconfigured, ...failed];
    if (first !== undefined) {
      const causes = [first, ...others].map(({ message }) => ({ message }));
      throw new ApiError(403, first.reason, first.message, { ...refused(request, '').details, causes });
    }
    // Unlike a webhook, a policy with `IfNeeded` is invoked again after any mutation, including its own.
    if (isMutated) invoked.repeat();
    invoked.end(object);
  },
});

/** Each mutation sees the result of the previous one. Errors: EvaluationError, OutOfBudget, ApiError. */
async function mutate(
  { patchType, jsonPatch, applyConfiguration }: Mutation,
  one: PolicyCase<Policy, Binding>,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<void> {
  const { seen } = one;
  const evaluation = (await evaluationOf(one, request, services)).withBudget(CEL_LIMITS.objectCost);
  const result = await evaluation.resultOf((jsonPatch ?? applyConfiguration)?.expression ?? '');
  if (result instanceof EvaluationError) throw result;
  const before = (await seenAs(request, request.object, { from: request.definition, to: seen })) ?? {};
  // The result may contain parts of frozen objects, such as the parameters.
  const change = copyJson(jsonOf(result));
  const next =
    patchType === 'JSONPatch'
      ? patched(before, change)
      : withConfiguration((request.kind ?? seen).schema, copyJson(before), change);
  await takeMutation(request, next, { seen, isStrict: true });
}

/** A patch whose `test` fails changes nothing. */
function patched(object: KubeObject, patch: Json): Json {
  try {
    return applyJsonPatch(object, patch);
  } catch (error) {
    const why = error instanceof ApiError ? String(error.cause ?? error.message) : String(error);
    if (error instanceof ApiError && error.tag === 'patch-test-failed') return copyJson(object);
    throw new EvaluationError(`JSON Patch: ${why}`);
  }
}

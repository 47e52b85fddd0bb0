import type { MatchResources, ParamRef } from '../../api/admissionregistration/match-resources.ts';
import type { MutatingAdmissionPolicy, Mutation } from '../../api/admissionregistration/mutating-admission-policy.ts';
import type { MutatingAdmissionPolicyBinding } from '../../api/admissionregistration/mutating-admission-policy-binding.ts';
import type {
  ValidatingAdmissionPolicy,
  Validation,
} from '../../api/admissionregistration/validating-admission-policy.ts';
import type { ValidatingAdmissionPolicyBinding } from '../../api/admissionregistration/validating-admission-policy-binding.ts';
import { selects } from '../../api/meta/label-selector.ts';
import { CostExceeded, EvaluationError } from '../../cel/errors.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { Budget } from '../../cel/program.ts';
import { DYN } from '../../cel/types.ts';
import { Broken, jsonOf, Table, type Value, valueFrom } from '../../cel/values.ts';
import { ApiError, type StatusReason } from '../../errors.ts';
import { applyJsonPatch } from '../../patch/json-patch.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { Json, KubeObject } from '../../scheme/json.ts';
import { withConfiguration } from '../extensions/apply-configuration.ts';
import { noteFailure, PolicyNotes } from '../extensions/audit-notes.ts';
import { allHold, evaluate, explained, requestVariables, type Variables } from '../extensions/expressions.ts';
import { EXTENSION_LIMITS } from '../extensions/limits.ts';
import { isExempt, isSelected, matchedVersion, namespaceOf, seenAs } from '../extensions/matching.ts';
import { requestFields } from '../extensions/review.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import { Reinvocation } from '../reinvocation.ts';
import type { AdmissionServices } from '../services.ts';
import { readAgain, replaceContent } from './webhooks.ts';

/** Admission policies in CEL. Source: apiserver pkg/admission/plugin/policy. */

type Policy = ValidatingAdmissionPolicy | MutatingAdmissionPolicy;
type Binding = ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding;

/** One policy in force for a request, with one object of parameters. */
interface Case<P, B> {
  readonly policy: P;
  readonly binding: B;
  readonly seen: ResourceDefinition;
  readonly params: KubeObject | undefined;
  /** Why the binding cannot be used. */
  readonly problem?: string;
}

const isFailure = (error: unknown): error is Error => error instanceof EvaluationError || error instanceof CostExceeded;

async function matches(
  match: MatchResources | undefined,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<ResourceDefinition | undefined> {
  if (match === undefined) return request.definition;
  const { resourceRules = [], excludeResourceRules = [], matchPolicy } = match;
  const named = (rules: typeof resourceRules) =>
    rules.filter(({ resourceNames = [] }) => resourceNames.length === 0 || resourceNames.includes(request.name));
  const excluded = matchedVersion({ rules: named(excludeResourceRules), matchPolicy }, request, services.catalog);
  if (excluded !== undefined) return undefined;
  const seen =
    resourceRules.length === 0
      ? request.definition
      : matchedVersion({ rules: named(resourceRules), matchPolicy }, request, services.catalog);
  return seen !== undefined && (await isSelected(match, request, services.objects)) ? seen : undefined;
}

/** Every policy with its bindings and parameters that is about the request. */
async function casesOf<P extends Policy, B extends Binding>(
  kind: 'validating' | 'mutating',
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<readonly Case<P, B>[]> {
  const { objects } = services;
  const group = 'admissionregistration.k8s.io';
  const bindings = await objects.list<B>(`${kind}admissionpolicybindings.${group}`);
  if (bindings.length === 0) return [];
  const policies = new Map(
    (await objects.list<P>(`${kind}admissionpolicies.${group}`)).map((policy) => [policy.metadata.name ?? '', policy]),
  );
  const cases: Case<P, B>[] = [];
  for (const binding of bindings) {
    const policy = policies.get(binding.spec.policyName ?? '');
    if (policy === undefined) continue;
    const seen = await matches(policy.spec.matchConstraints, request, services);
    if (seen === undefined || (await matches(binding.spec.matchResources, request, services)) === undefined) continue;
    const found = await paramsOf(policy, binding.spec.paramRef, request, services);
    if (typeof found === 'string') cases.push({ policy, binding, seen, params: undefined, problem: found });
    else cases.push(...found.map((params) => ({ policy, binding, seen, params })));
  }
  return cases;
}

/** The objects of parameters, or why there are none. */
async function paramsOf(
  { spec: { paramKind } }: Policy,
  ref: ParamRef | undefined,
  request: AdmissionRequest,
  { catalog, registry }: AdmissionServices,
): Promise<readonly (KubeObject | undefined)[] | string> {
  if (paramKind === undefined || ref === undefined) return [undefined];
  const [version = '', group = ''] = (paramKind.apiVersion ?? '').split('/').reverse();
  const definition = catalog.lookupKind(group, version, paramKind.kind ?? '');
  if (definition === undefined)
    return `failed to configure policy: failed to find resource referenced by paramKind: '${group}/${version}, Kind=${paramKind.kind}'`;
  const namespace = definition.scope === 'Namespaced' ? (ref.namespace ?? request.namespace) : '';
  const cache = registry.cache(definition);
  await cache.ready();
  const all = ref.name === undefined ? cache.list(namespace) : [cache.get(namespace, ref.name)];
  const found = all.flatMap((one) => (one === undefined ? [] : [one.object()]));
  const chosen = ref.selector === undefined ? found : found.filter((one) => selects(ref.selector, labelsOf(one)));
  if (chosen.length > 0) return chosen.slice(0, EXTENSION_LIMITS.parameters);
  if (ref.parameterNotFoundAction === 'Allow') return [];
  return 'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction';
}

const labelsOf = ({ metadata }: KubeObject): Record<string, string> => metadata?.labels ?? {};

/** The variables of a policy's expressions; its own are worked out when they are first looked at. */
async function variablesOf(
  { policy, seen, params }: Case<Policy, Binding>,
  request: AdmissionRequest,
  services: AdmissionServices,
  budget: Budget,
): Promise<Variables> {
  const hasNamespace = request.namespace !== '';
  const variables = requestVariables(request, await requestFields(request, seen, services.random), services.authorizer);
  variables['params'] = params === undefined ? null : valueFrom(params, DYN);
  variables['namespaceObject'] = hasNamespace ? valueFrom(await namespaceOf(request, services.objects), DYN) : null;
  const own: (readonly [Value, Value])[] = [];
  for (const { name, expression } of policy.spec.variables ?? []) {
    variables['variables'] = new Table(own);
    try {
      own.push([name, await evaluate(expression, variables, budget)]);
    } catch (error) {
      // The expressions that need it fail; others do not.
      if (!(error instanceof EvaluationError)) throw error;
      own.push([name, new Broken(`composited variable "${name}" fails to evaluate: ${error.message}`)]);
    }
  }
  variables['variables'] = new Table(own);
  return variables;
}

/** What the expressions of a policy are evaluated with. */
interface Prepared {
  readonly variables: Variables;
  readonly budget: Budget;
}

async function prepared(
  one: Case<Policy, Binding>,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<Prepared> {
  const budget = new Budget(CEL_LIMITS.objectCost);
  return { variables: await variablesOf(one, request, services, budget), budget };
}

/** Whether the conditions of the policy let it see this request. Errors: EvaluationError, CostExceeded. */
const isMeant = ({ policy }: Case<Policy, Binding>, { variables }: Prepared): Promise<boolean> =>
  allHold(policy.spec.matchConditions ?? [], variables, new Budget(CEL_LIMITS.matchConditionsCost));

const CODES: Readonly<Record<string, number>> = { Forbidden: 403, Unauthorized: 401, RequestEntityTooLarge: 413 };

/** Refuses, warns or notes what ValidatingAdmissionPolicies say. */
export const validatingPolicies = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'ValidatingAdmissionPolicy',
  async validate(request) {
    if (isExempt(request)) return;
    const cases = await casesOf<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>(
      'validating',
      request,
      services,
    );
    const notes = new PolicyNotes();
    let denied: ApiError | undefined;
    for (const one of cases) {
      const { policy, binding } = one;
      const { failures, annotations } = await judge(one, request, services);
      for (const [key, value] of annotations) notes.add(policy.metadata.name ?? '', key, value);
      for (const { message, reason, index } of failures) {
        const names = `ValidatingAdmissionPolicy '${policy.metadata.name}' with binding '${binding.metadata.name}'`;
        const actions = binding.spec.validationActions ?? [];
        if (actions.includes('Warn')) request.context.warn(`Validation failed for ${names}: ${message}`);
        if (actions.includes('Audit')) noteFailure(request, binding, { message, index });
        if (!actions.includes('Deny') || denied !== undefined) continue;
        const error = refused(request, `${names} denied request: ${message}`);
        denied = new ApiError(CODES[reason] ?? 422, reason as StatusReason, error.message, {
          ...error.details,
          causes: [{ message: `${names} denied request: ${message}` }],
        });
      }
    }
    notes.tell(request);
    if (denied !== undefined) throw denied;
  },
});

interface Failure {
  readonly message: string;
  readonly reason: string;
  /** Of the validation. */
  readonly index: number;
}

interface Judgement {
  readonly failures: readonly Failure[];
  /** For the audit log. */
  readonly annotations: readonly (readonly [key: string, value: string])[];
}

async function judge(
  one: Case<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<Judgement> {
  const { spec } = one.policy;
  const ignored = spec.failurePolicy === 'Ignore';
  if (one.problem !== undefined)
    return { failures: ignored ? [] : [{ message: one.problem, reason: 'Invalid', index: 0 }], annotations: [] };
  const failures: Failure[] = [];
  const annotations: [string, string][] = [];
  const fail = (message: string, index = 0): void => void failures.push({ message, reason: 'Invalid', index });
  try {
    const ready = await prepared(one, request, services);
    if (!(await isMeant(one, ready))) return { failures, annotations };
    for (const [index, validation] of (spec.validations ?? []).entries()) {
      try {
        if ((await evaluate(validation.expression, ready.variables, ready.budget)) === true) continue;
        const message = await messageOf(validation, ready.variables, ready.budget);
        failures.push({ message, reason: validation.reason ?? 'Invalid', index });
      } catch (error) {
        if (!isFailure(error)) throw error;
        if (ignored) continue;
        fail(explained(validation.expression, error).message, index);
      }
    }
    for (const { key, valueExpression } of spec.auditAnnotations ?? []) {
      try {
        const value = await evaluate(valueExpression, ready.variables, ready.budget);
        if (typeof value === 'string' && value.trim() !== '') annotations.push([key, value.trim()]);
      } catch (error) {
        if (!isFailure(error)) throw error;
        if (!ignored) fail(explained(valueExpression, error).message);
      }
    }
  } catch (error) {
    if (!isFailure(error)) throw error;
    if (!ignored) fail(error.message);
  }
  return { failures, annotations };
}

async function messageOf(
  { expression, message = '', messageExpression = '' }: Validation,
  variables: Variables,
  budget: Budget,
): Promise<string> {
  const plain = message.trim() || `failed expression: ${expression.trim()}`;
  if (messageExpression.trim() === '') return plain;
  try {
    const made = await evaluate(messageExpression, variables, budget);
    const text = typeof made === 'string' ? made.trim() : '';
    return text === '' || text.includes('\n') || text.length > CEL_LIMITS.messageBytes ? plain : text;
  } catch (error) {
    if (isFailure(error)) return plain;
    throw error;
  }
}

/** Changes objects as MutatingAdmissionPolicies say. */
export const mutatingPolicies = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'MutatingAdmissionPolicy',
  async mutate(request) {
    if (isExempt(request) || request.object === undefined) return;
    const cases = await casesOf<MutatingAdmissionPolicy, MutatingAdmissionPolicyBinding>('mutating', request, services);
    const asked = (request.reinvocation ?? new Reinvocation()).of('policies', request.object);
    const problems: PolicyProblem[] = [];
    for (const [index, one] of cases.entries()) {
      const names = `policy '${one.policy.metadata.name}' with binding '${one.binding.metadata.name}'`;
      const id = `${index} ${names}`;
      if (!asked.isDue(id)) continue;
      const isIgnored = one.policy.spec.failurePolicy === 'Ignore';
      if (one.problem !== undefined) {
        if (!isIgnored) problems.push({ message: `${names} denied request: ${one.problem}`, reason: 'Forbidden' });
        continue;
      }
      const failed = (error: unknown): void => {
        if (!isFailure(error)) throw error;
        if (!isIgnored) problems.push({ message: `${names} denied request: ${error.message}`, reason: 'Invalid' });
      };
      try {
        const isConditional = (one.policy.spec.matchConditions ?? []).length > 0;
        if (isConditional && !(await isMeant(one, await prepared(one, request, services)))) continue;
      } catch (error) {
        failed(error);
        continue;
      }
      const before = structuredClone(request.object);
      for (const mutation of one.policy.spec.mutations ?? []) {
        try {
          // Each mutation sees what the one before it made, which the conditions do not concern any more.
          await mutate(mutation, one.seen, request, await prepared(one, request, services));
        } catch (error) {
          failed(error);
        }
      }
      const isEager = one.policy.spec.reinvocationPolicy === 'IfNeeded';
      asked.answered(id, { isEager, before, after: request.object });
    }
    if (problems.length > 0) throw refusalOf(request, problems);
    asked.end(request.object);
  },
});

interface PolicyProblem {
  readonly message: string;
  readonly reason: StatusReason;
}

/** One answer with the problems of all policies; the first one gives message and reason. */
function refusalOf(request: AdmissionRequest, problems: readonly PolicyProblem[]): ApiError {
  const { message = '', reason = 'Forbidden' } = problems[0] ?? {};
  const causes = problems.map((problem) => ({ message: problem.message }));
  return new ApiError(403, reason, message, { ...refused(request, '').details, causes });
}

async function mutate(
  mutation: Mutation,
  seen: ResourceDefinition,
  request: AdmissionRequest,
  { variables, budget }: Prepared,
): Promise<void> {
  const { object, definition } = request;
  if (object === undefined) return;
  const before = (await seenAs(object, definition, seen)) ?? {};
  const expression = mutation.jsonPatch?.expression ?? mutation.applyConfiguration?.expression ?? '';
  const made = jsonOf(await evaluated(expression, variables, budget));
  const next =
    mutation.patchType === 'JSONPatch' ? patched(before, made) : withConfiguration(seen.schema, before, made);
  replaceContent(object, (await seenAs(next as KubeObject, seen, definition)) ?? {});
  readAgain(request);
}

async function evaluated(expression: string, variables: Variables, budget: Budget): Promise<Value> {
  try {
    return await evaluate(expression, variables, budget);
  } catch (error) {
    throw isFailure(error) ? explained(expression, error) : error;
  }
}

/** A patch whose test fails changes nothing. */
function patched(object: KubeObject, patch: Json): Json {
  try {
    return applyJsonPatch(object, patch);
  } catch (error) {
    const why = error instanceof ApiError ? String(error.cause ?? error.message) : String(error);
    if (why.endsWith('test failed')) return object;
    throw new EvaluationError(`JSON Patch: ${why}`);
  }
}

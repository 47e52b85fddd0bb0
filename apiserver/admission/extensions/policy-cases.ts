import type { MatchResources, ParamRef } from '../../api/admissionregistration/match-resources.ts';
import type { MutatingAdmissionPolicy } from '../../api/admissionregistration/mutating-admission-policy.ts';
import type { MutatingAdmissionPolicyBinding } from '../../api/admissionregistration/mutating-admission-policy-binding.ts';
import type { ValidatingAdmissionPolicy } from '../../api/admissionregistration/validating-admission-policy.ts';
import type { ValidatingAdmissionPolicyBinding } from '../../api/admissionregistration/validating-admission-policy-binding.ts';
import { selects } from '../../api/meta/label-selector.ts';
import { dependOnVersion } from '../../cache/depend-on.ts';
import { wholeObjects } from '../../cache/whole-objects.ts';
import { DYN } from '../../cel/types.ts';
import { type Value, valueFrom } from '../../cel/values.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { objectInVersion } from '../../registry/stored-form.ts';
import type { KubeObject } from '../../scheme/json.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';
import { Evaluation, requestVariables } from './expressions.ts';
import {
  isExemptFromPolicies,
  isNamespace,
  isReview,
  isSelected,
  matchedVersion,
  mayName,
  requestNamespace,
  staticObjects,
} from './matching.ts';
import { requestFields } from './review.ts';

type Policy = ValidatingAdmissionPolicy | MutatingAdmissionPolicy;
type Binding = ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding;

/** A policy that applies to a request through one binding, with one parameter object. */
export interface PolicyCase<P, B> {
  readonly policy: P;
  readonly binding: B;
  /** The version in which the policy sees the object. */
  readonly seen: ResourceDefinition;
  readonly params: KubeObject | undefined;
}

/** A policy or binding that matches a request and cannot be evaluated, and whose failure policy is `Fail`. */
export interface Misconfiguration<P, B> {
  readonly policy: P;
  /** The binding, or undefined if the policy itself is at fault. */
  readonly binding: B | undefined;
  readonly problem: string;
}

/**
 * Returns the policies and bindings that apply to a request, ordered by the names of the bindings. Source: apiserver
 * pkg/admission/plugin/policy/generic.
 */
export async function policyCases<P extends Policy, B extends Binding>(
  kind: 'validating' | 'mutating',
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<readonly (PolicyCase<P, B> | Misconfiguration<P, B>)[]> {
  if (isReview(request)) return [];
  const { catalog } = services;
  const cases: (PolicyCase<P, B> | Misconfiguration<P, B>)[] = [];
  for (const [binding, policy] of await boundPolicies<P, B>(kind, request, services)) {
    if (request.pacer?.isDue()) await request.pacer.pause();
    const rules = policy?.spec.matchConstraints?.resourceRules ?? [];
    if (policy === undefined || (rules.length > 0 && !mayName(rules, request.definition))) continue;
    const seen = await matches(policy.spec.matchConstraints, request, services);
    if (seen === undefined) continue;
    const { paramKind, failurePolicy } = policy.spec;
    const fail = (at: B | undefined, why: string): void => {
      const problem = `failed to configure ${at === undefined ? 'policy' : 'binding'}: ${why}`;
      if (failurePolicy !== 'Ignore') cases.push({ policy, binding: at, problem });
    };
    const [version = '', paramGroup = ''] = (paramKind?.apiVersion ?? '').split('/').reverse();
    const source = paramKind && catalog.lookupKind(paramGroup, version, paramKind.kind ?? '');
    if (paramKind !== undefined && source?.stored !== true) {
      fail(
        undefined,
        `failed to find resource referenced by paramKind: '${paramGroup}/${version}, Kind=${paramKind.kind}'`,
      );
      continue;
    }
    const { matchResources, paramRef } = binding.spec;
    if ((await matches(matchResources, request, services)) === undefined) continue;
    const found = source && paramRef ? await paramsOf(source, paramRef, request, services) : [undefined];
    if (typeof found === 'string') fail(binding, found);
    else for (const params of found) cases.push({ policy, binding, seen, params });
  }
  return cases;
}

/** Returns each binding with its policy. A binding from a file and a stored one never share a policy. */
async function boundPolicies<P extends Policy, B extends Binding>(
  kind: 'validating' | 'mutating',
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<readonly (readonly [B, P | undefined])[]> {
  const ofBindings = `${kind}admissionpolicybindings`;
  const ofPolicies = `${kind}admissionpolicies`;
  const pair = (bindings: readonly B[], policies: readonly P[]) => {
    const named = new Map(policies.map((policy) => [policy.metadata.name ?? '', policy]));
    return bindings.map((binding) => [binding, named.get(binding.spec.policyName ?? '')] as const);
  };
  const list = <T>(plural: string) =>
    services.objects.list<T>(`${plural}.admissionregistration.k8s.io`, '', request.context);
  const fromFiles = pair(staticObjects(services, ofBindings), staticObjects(services, ofPolicies));
  const stored = isExemptFromPolicies(request) ? [] : await list<B>(ofBindings);
  return stored.length === 0 ? fromFiles : [...fromFiles, ...pair(stored, await list<P>(ofPolicies))];
}

async function matches(
  match: MatchResources | undefined,
  request: AdmissionRequest,
  { catalog, objects }: AdmissionServices,
): Promise<ResourceDefinition | undefined> {
  if (match === undefined) return request.definition;
  const { resourceRules = [], excludeResourceRules = [], matchPolicy } = match;
  const name = request.name || (request.object?.metadata?.name ?? '');
  const versionIn = (all: typeof resourceRules): ResourceDefinition | undefined => {
    const rules = all.filter(({ resourceNames = [] }) => resourceNames.length === 0 || resourceNames.includes(name));
    return matchedVersion({ rules, matchPolicy }, request, catalog);
  };
  if (versionIn(excludeResourceRules) !== undefined) return undefined;
  const seen = resourceRules.length === 0 ? request.definition : versionIn(resourceRules);
  return seen !== undefined && (await isSelected(match, request, objects)) ? seen : undefined;
}

/** Returns the parameter objects of a binding, or why it cannot be used. */
async function paramsOf(
  source: ResourceDefinition,
  { name, namespace: named, selector, parameterNotFoundAction }: ParamRef,
  request: AdmissionRequest,
  { registry }: AdmissionServices,
): Promise<readonly KubeObject[] | string> {
  const isNamespaced = source.scope === 'Namespaced';
  if (named && !isNamespaced) return 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`';
  const namespace = isNamespaced ? named || requestNamespace(request) : '';
  if (isNamespaced && namespace === '')
    return 'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources';
  const cache = registry.cache(source, 'summaries');
  await cache.ready();
  const selected = (name ? [cache.get(namespace, name)] : cache.list(namespace))
    .filter((one) => one !== undefined)
    .filter(({ labels }) => selector === undefined || selects(selector, labels));
  for (const one of name ? [name] : selected.map((param) => param.name))
    dependOnVersion(request.context, { resource: source, cache, namespace, name: one });
  const found = (await wholeObjects(selected, request.pacer)).map((one) => objectInVersion(source, one));
  if (found.length > 0 || parameterNotFoundAction !== 'Deny') return found;
  return 'no params found for policy binding with `Deny` parameterNotFoundAction';
}

/** Prepares the evaluation of a policy's expressions on the current object of the request. */
export async function evaluationOf(
  { policy, seen, params }: PolicyCase<Policy, Binding>,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<Evaluation> {
  if (request.pacer?.isDue()) await request.pacer.pause();
  const variables = requestVariables(request, await requestFields(request, seen, services.random), services.authorizer);
  variables['params'] = params === undefined ? null : valueFrom(params, DYN);
  variables['namespaceObject'] = await namespaceObject(request, services);
  return new Evaluation(variables, request.pacer, policy.spec.variables);
}

async function namespaceObject(request: AdmissionRequest, { objects }: AdmissionServices): Promise<Value> {
  if (request.namespace === '' || isNamespace(request.definition)) return null;
  const found = (await requireNamespace(objects, request.namespace, request.context)) as KubeObject;
  const { managedFields: _m, ownerReferences: _o, ...metadata } = found.metadata ?? {};
  return valueFrom({ metadata, spec: found['spec'] ?? {}, status: found['status'] ?? {} }, DYN);
}

import type { RuleWithOperations } from '../../api/admissionregistration/match-resources.ts';
import type { ClusterObjects } from '../../api/cluster-objects.ts';
import { selects } from '../../api/meta/label-selector.ts';
import type { Catalog } from '../../registry/catalog.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { toVersion } from '../../registry/stored-form.ts';
import { apiVersionOf } from '../../scheme/decode.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { KubeObject } from '../../scheme/json.ts';
import type { LabelSelector } from '../../scheme/meta-v1.ts';
import { withConversions } from '../../scheme/remote-conversion.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';

/**
 * Matches requests against webhooks and policies. Source: apiserver
 * pkg/admission/plugin/{webhook/predicates,policy/matching}.
 */

const CONFIGURATION = 'admissionregistration.k8s.io';

/** Stored webhooks never see the objects that configure admission: a broken webhook could not be removed. */
export const isExemptFromWebhooks = ({ definition }: AdmissionRequest): boolean => definition.group === CONFIGURATION;

/** Stored policies see neither policies nor bindings. They do see webhook configurations. */
export const isExemptFromPolicies = ({ definition: { group, plural, builtIn } }: AdmissionRequest): boolean =>
  builtIn && group === CONFIGURATION && !plural.endsWith('webhookconfigurations');

/**
 * Reports whether a request is one of the reviews that authentication and authorization depend on. Source:
 * pkg/kubeapiserver/admission/exclusion.
 */
export const isReview = ({ definition: { group, builtIn } }: AdmissionRequest): boolean =>
  builtIn && (group === 'authentication.k8s.io' || group === 'authorization.k8s.io');

/** Returns the objects of a resource that were read from files. They come before the stored ones. */
export const staticObjects = <T>({ settings }: Pick<AdmissionServices, 'settings'>, plural: string): readonly T[] =>
  (settings.manifests?.objects[plural] ?? []) as readonly T[];

export interface Matching {
  readonly rules: readonly RuleWithOperations[];
  readonly matchPolicy: string | undefined;
}

/** Returns the version in which to present the object, or undefined if no rule matches the request. */
export function matchedVersion(
  { rules, matchPolicy }: Matching,
  request: AdmissionRequest,
  catalog: Catalog,
): ResourceDefinition | undefined {
  const { definition } = request;
  if (!mayName(rules, definition)) return undefined;
  if (rules.some((rule) => isAbout(rule, request, definition))) return definition;
  if (matchPolicy === 'Exact') return undefined;
  // Events are one resource in two groups.
  const groups = definition.builtIn && definition.plural === 'events' ? ['', 'events.k8s.io'] : [definition.group];
  const others = groups
    .flatMap((group) => catalog.versionsOf(group, definition.plural))
    .filter(
      ({ subresources }) => request.subresource === '' || subresources.some(({ name }) => name === request.subresource),
    );
  for (const rule of rules) {
    const equivalent = others.find((other) => isAbout(rule, request, other));
    if (equivalent !== undefined) return equivalent;
  }
  return undefined;
}

/** Reports whether a rule names the plural of a resource. Most rules of a cluster do not, and are checked no further. */
export function mayName(rules: readonly RuleWithOperations[] = [], { plural }: ResourceDefinition): boolean {
  for (const { resources = [] } of rules)
    for (const text of resources) if (beginsWithStep(text, plural) || beginsWithStep(text, '*')) return true;
  return false;
}

const beginsWithStep = (path: string, step: string): boolean =>
  path.startsWith(step) && (path.length === step.length || path[step.length] === '/');

function isAbout(rule: RuleWithOperations, request: AdmissionRequest, seenAs: ResourceDefinition): boolean {
  const among = (values: readonly string[] | undefined, value: string): boolean =>
    values?.some((one) => one === '*' || one === value) === true;
  return (
    among(rule.operations, request.operation) &&
    among(rule.apiGroups, seenAs.group) &&
    among(rule.apiVersions, seenAs.version) &&
    (rule.resources ?? []).some((text) => isResource(text, seenAs.plural, request.subresource)) &&
    isInScope(rule.scope ?? '*', request)
  );
}

function isResource(text: string, plural: string, subresource: string): boolean {
  const [resource = '', sub = ''] = text.split('/');
  return (resource === '*' || resource === plural) && (sub === '*' || sub === subresource);
}

function isInScope(scope: string, { definition, namespace }: AdmissionRequest): boolean {
  if (scope === '*') return true;
  const isNamespaced = namespace !== '' && !isNamespace(definition);
  return isNamespaced === (scope === 'Namespaced');
}

/** Reports whether a resource is `namespaces`. */
export const isNamespace = ({ group, plural }: ResourceDefinition): boolean => group === '' && plural === 'namespaces';

/** Returns the namespace as webhooks and policies see it. For a Namespace, this is its own name. */
export const requestNamespace = ({ definition, namespace, name }: AdmissionRequest): string =>
  isNamespace(definition) ? name : namespace;

const isEmpty = (selector: LabelSelector | undefined): boolean =>
  Object.keys(selector?.matchLabels ?? {}).length + (selector?.matchExpressions ?? []).length === 0;

/**
 * Matches the label selectors against the namespace, and against the new or old object. Errors: ApiError 404 when the
 * namespace is gone.
 */
export async function isSelected(
  selectors: {
    readonly namespaceSelector?: LabelSelector | undefined;
    readonly objectSelector?: LabelSelector | undefined;
  },
  request: AdmissionRequest,
  objects: ClusterObjects,
): Promise<boolean> {
  const { namespaceSelector, objectSelector } = selectors;
  const labelled = [request.object, request.oldObject].some(
    (object) => object?.metadata !== undefined && selects(objectSelector, labelsOf(object)),
  );
  if (!isEmpty(objectSelector) && !labelled) return false;
  if (isEmpty(namespaceSelector) || (request.namespace === '' && !isNamespace(request.definition))) return true;
  const namespace = await namespaceOf(request, objects);
  return selects(namespaceSelector, labelsOf(namespace));
}

const labelsOf = ({ metadata }: KubeObject): Record<string, string> =>
  (metadata?.['labels'] ?? {}) as Record<string, string>;

/** Only a write of a Namespace itself can change its labels. */
async function namespaceOf(request: AdmissionRequest, objects: ClusterObjects): Promise<KubeObject> {
  const { definition, subresource, object, oldObject, namespace } = request;
  if (isNamespace(definition)) return (subresource === '' ? object : undefined) ?? oldObject ?? {};
  return (await requireNamespace(objects, namespace, request.context)) as KubeObject;
}

/** Returns an object of the request in another version of its resource. Errors: ApiError, when conversion fails. */
export async function seenAs(
  request: AdmissionRequest,
  object: KubeObject | undefined,
  { from, to }: { readonly from: ResourceDefinition; readonly to: ResourceDefinition },
): Promise<KubeObject | undefined> {
  if (object === undefined || from === to || request.kind !== undefined) return object;
  // Of two groups, only the one that is not stored has a conversion.
  const converter = from.convert === undefined ? to : from;
  return withConversions(() => toVersion(converter, copyJson(object), apiVersionOf(to)));
}

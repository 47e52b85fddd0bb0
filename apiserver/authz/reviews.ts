import type { SubjectAccessReviewSpec, SubjectAccessReviewStatus } from '../api/authorization/access-review-shapes.ts';
import type {
  LocalSubjectAccessReview,
  SelfSubjectAccessReview,
  SubjectAccessReview,
} from '../api/authorization/access-reviews.ts';
import type { ResourceRule, SelfSubjectRulesReview } from '../api/authorization/rules-review.ts';
import { badRequest, type FieldError, fieldInvalid, invalid } from '../errors.ts';
import type { RequestContext, UserInfo } from '../request.ts';
import { BASELINE_FEATURES, type Features, isAvailable } from '../scheme/features.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import type { AccessAttributes, Authorizer, PolicyRule } from './authorizer.ts';
import { ignoredSelectors, selectorErrors, selectorsIn } from './review-selectors.ts';

const GROUP = 'authorization.k8s.io';

/** The request that a review is about: exactly one of the two is set. */
type RequestAttributes = Pick<SubjectAccessReviewSpec, 'resourceAttributes' | 'nonResourceAttributes'>;

/** SubjectAccessReview: whether a user may do something. Errors: 422 as kube-apiserver. */
export async function reviewSubjectAccess(
  review: SubjectAccessReview,
  authorizer: Authorizer,
  features = BASELINE_FEATURES,
): Promise<SubjectAccessReview> {
  const { spec } = review;
  refuse('SubjectAccessReview', [
    ...attributesErrors(spec, features),
    ...subjectErrors(spec),
    ...metadataErrors(review.metadata),
  ]);
  return { ...review, status: await decide(spec, subjectOf(spec), authorizer) };
}

/** SelfSubjectAccessReview: `kubectl auth can-i`. */
export async function reviewSelfAccess(
  review: SelfSubjectAccessReview,
  context: RequestContext,
  authorizer: Authorizer,
  features = BASELINE_FEATURES,
): Promise<SelfSubjectAccessReview> {
  refuse('SelfSubjectAccessReview', [...attributesErrors(review.spec, features), ...metadataErrors(review.metadata)]);
  return { ...review, status: await decide(review.spec, context.user, authorizer) };
}

/** LocalSubjectAccessReview: the same for one namespace, which the URL names. */
export async function reviewLocalAccess(
  review: LocalSubjectAccessReview,
  namespace: string,
  authorizer: Authorizer,
  features = BASELINE_FEATURES,
): Promise<LocalSubjectAccessReview> {
  const { spec } = review;
  const { resourceAttributes: asked, nonResourceAttributes: path } = spec;
  const errors = [
    ...attributesErrors(spec, features),
    ...subjectErrors(spec),
    ...metadataErrors(review.metadata, 'must be empty except for namespace'),
  ];
  if (asked !== undefined && (asked.namespace ?? '') !== namespace)
    errors.push(
      fieldInvalid('spec.resourceAttributes.namespace', asked.namespace ?? '', 'must match metadata.namespace'),
    );
  if (path !== undefined)
    errors.push(fieldInvalid('spec.nonResourceAttributes', path, 'disallowed on this kind of request'));
  refuse('LocalSubjectAccessReview', errors);
  return { ...review, status: await decide(spec, subjectOf(spec), authorizer) };
}

/** The fields that a create clears or sets itself do not count. */
function metadataErrors(metadata: ObjectMeta | undefined, why = 'must be empty'): readonly FieldError[] {
  const { name, generateName, resourceVersion, generation, labels, annotations, ownerReferences, finalizers } =
    metadata ?? {};
  const isSet =
    [name, generateName, resourceVersion, generation].some(Boolean) ||
    [labels, annotations, ownerReferences, finalizers].some((part) => Object.keys(part ?? {}).length > 0);
  return isSet ? [fieldInvalid('metadata', metadata, why)] : [];
}

function refuse(kind: string, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalid({ group: GROUP, kind }, '', errors);
}

/** SelfSubjectRulesReview: `kubectl auth can-i --list`. */
export async function reviewSelfRules(
  review: SelfSubjectRulesReview,
  context: RequestContext,
  authorizer: Authorizer,
): Promise<SelfSubjectRulesReview> {
  const { namespace = '' } = review.spec;
  if (namespace === '') throw badRequest('no namespace on request');
  const { rules, incomplete, error } = await authorizer.rulesFor(context.user, namespace);
  return {
    ...review,
    status: {
      resourceRules: rules.filter(({ resources = [] }) => resources.length > 0).map(resourceRule),
      nonResourceRules: rules.flatMap(({ verbs, nonResourceURLs = [] }) =>
        nonResourceURLs.length === 0 ? [] : [{ verbs: [...verbs], nonResourceURLs: [...nonResourceURLs] }],
      ),
      incomplete,
      ...(error === '' ? {} : { evaluationError: error }),
    },
  };
}

const resourceRule = ({ verbs, apiGroups, resources, resourceNames }: PolicyRule): ResourceRule => ({
  verbs: [...verbs],
  ...(apiGroups === undefined ? {} : { apiGroups: [...apiGroups] }),
  ...(resources === undefined ? {} : { resources: [...resources] }),
  ...(resourceNames === undefined ? {} : { resourceNames: [...resourceNames] }),
});

function attributesErrors(spec: RequestAttributes, features: Features): readonly FieldError[] {
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  const ofSelectors = resource === undefined ? [] : selectorErrors(resource);
  if ((resource === undefined) !== (path === undefined)) return ofSelectors;
  const why = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
  if (isAvailable(features, { since: '1.37' }))
    return [fieldInvalid('spec', path ? { Path: path.path ?? '', Verb: path.verb ?? '' } : null, why), ...ofSelectors];
  if (path === undefined) return [fieldInvalid('spec.resourceAttributes', null, why)];
  const both = 'cannot be specified in combination with resourceAttributes';
  return [fieldInvalid('spec.nonResourceAttributes', path, both), ...ofSelectors];
}

const subjectErrors = ({ user = '', groups = [] }: SubjectAccessReviewSpec): readonly FieldError[] =>
  user !== '' || groups.length > 0
    ? []
    : [fieldInvalid('spec.user', '', 'at least one of user or group must be specified')];

const subjectOf = ({ user = '', uid = '', groups = [], extra = {} }: SubjectAccessReviewSpec): UserInfo => ({
  name: user,
  uid,
  groups,
  extra,
});

async function decide(
  spec: RequestAttributes,
  user: UserInfo,
  authorizer: Authorizer,
): Promise<SubjectAccessReviewStatus> {
  const evaluationError = ignoredSelectors(spec.resourceAttributes ?? {});
  const { decision, reason } = await authorizer.authorize(attributesOf(spec, user));
  return {
    allowed: decision === 'allow',
    ...(decision === 'deny' ? { denied: true } : {}),
    ...(reason === '' ? {} : { reason }),
    ...(evaluationError === '' ? {} : { evaluationError }),
  };
}

function attributesOf(
  { resourceAttributes, nonResourceAttributes }: RequestAttributes,
  user: UserInfo,
): AccessAttributes {
  const none = { namespace: '', group: '', version: '', resource: '', subresource: '', name: '', path: '' };
  if (resourceAttributes === undefined) {
    const { verb = '', path = '' } = nonResourceAttributes ?? {};
    return { ...none, user, resourceRequest: false, verb, path };
  }
  const {
    verb = '',
    namespace = '',
    group = '',
    version,
    resource = '',
    subresource = '',
    name = '',
  } = resourceAttributes;
  return {
    ...none,
    user,
    resourceRequest: true,
    verb,
    namespace,
    group,
    version: version || '*',
    resource,
    subresource,
    name,
    ...selectorsIn(resourceAttributes),
  };
}

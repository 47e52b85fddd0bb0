import type { ObjectMeta } from '../../scheme/meta-v1.ts';
import { serves } from '../gates/serving.ts';
import type { RuleWithOperations } from './match-resources.ts';
import { staticNameWarnings } from './static-names.ts';

interface Configuration {
  readonly metadata: ObjectMeta;
  readonly webhooks?: readonly { readonly rules?: readonly RuleWithOperations[] | undefined }[] | undefined;
}

/** The resources that webhooks do not see, by group. */
const REVIEWS: ReadonlyMap<string, readonly string[]> = new Map([
  ['authentication.k8s.io', ['selfsubjectreviews', 'tokenreviews']],
  [
    'authorization.k8s.io',
    ['localsubjectaccessreviews', 'selfsubjectaccessreviews', 'selfsubjectrulesreviews', 'subjectaccessreviews'],
  ],
]);

/** Returns the warnings for a mutating or validating webhook configuration. */
export const webhookWarnings = (configuration: Configuration): readonly string[] => [
  ...staticNameWarnings(configuration),
  ...(serves({ gate: 'ExcludeAdmissionWebhookVirtualResources' }) ? reviewWarnings(configuration) : []),
];

const reviewWarnings = ({ webhooks = [] }: Configuration): readonly string[] =>
  webhooks.flatMap(({ rules = [] }, i) =>
    rules.flatMap((rule, at) =>
      reviewsIn(rule).map(
        (review) =>
          `webhooks[${i}].rules[${at}]: ${review} is excluded from admission webhooks; this rule will have no effect`,
      ),
    ),
  );

/** A rule with a wildcard may be meant for other resources, so it names no review. */
function reviewsIn({ apiGroups = [], resources = [] }: RuleWithOperations): readonly string[] {
  if (apiGroups.includes('*') || resources.includes('*')) return [];
  return [...new Set(apiGroups)].flatMap((group) => {
    const reviews = REVIEWS.get(group);
    if (reviews === undefined) return [];
    return [...new Set(resources)].filter((name) => reviews.includes(name)).map((name) => `${name}.${group}`);
  });
}

import type { CaseTable, Changes } from '../case.ts';

const [AUTHN, AUTHZ] = ['authentication.k8s.io', 'authorization.k8s.io'];
const rule = (apiGroups: string[], resources: string[]) => ({
  operations: ['CREATE'],
  apiGroups,
  apiVersions: ['v1'],
  resources,
});
const CHANGES: readonly Changes[] = [
  [rule([AUTHN], ['tokenreviews'])],
  [
    rule([AUTHN], ['things']),
    rule([AUTHZ, AUTHN, AUTHZ], ['selfsubjectreviews', 'subjectaccessreviews', 'selfsubjectreviews']),
  ],
  [rule([AUTHZ], ['localsubjectaccessreviews', 'selfsubjectaccessreviews', 'selfsubjectrulesreviews'])],
  [rule(['*'], ['tokenreviews'])],
  [rule([AUTHN], ['*'])],
  [rule([AUTHN], ['tokenreviews/*'])],
].map((rules) => ({ 'webhooks[0].rules': rules }));

/** Rules of webhooks that name reviews, which no webhook sees from 1.37. */
const reviewRuleCases = (kind: string): CaseTable => ({
  group: 'admissionregistration.k8s.io',
  kind,
  since: '1.37',
  path: `/apis/admissionregistration.k8s.io/v1/${kind.toLowerCase()}s`,
  warnings: 'all',
  base: {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: 'case-reviews' },
    webhooks: [
      {
        name: 'reviews.example.com',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        clientConfig: { url: 'https://127.0.0.1:1/hook' },
      },
    ],
  },
  create: [...CHANGES, { 'metadata.name': 'a.static.k8s.io' }],
  update: CHANGES,
});

export const mutatingReviewRuleCases = reviewRuleCases('MutatingWebhookConfiguration');
export const validatingReviewRuleCases = reviewRuleCases('ValidatingWebhookConfiguration');

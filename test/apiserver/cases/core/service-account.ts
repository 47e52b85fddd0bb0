import type { CaseTable } from '../case.ts';

export const serviceAccountCases: CaseTable = {
  group: 'core',
  kind: 'ServiceAccount',
  path: '/api/v1/namespaces/default/serviceaccounts',
  warnings: true,
  base: { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'case-account' } },
  create: [
    { secrets: [{ name: 'a', namespace: 'other', kind: 'Secret' }, {}] },
    { imagePullSecrets: [{ name: 'a' }, { name: '' }], automountServiceAccountToken: false },
    { 'metadata.annotations': { 'kubernetes.io/enforce-mountable-secrets': 'true' } },
  ],
  update: [{ secrets: [{ name: 'a', fieldPath: 'b' }] }],
  requests: [
    ...[
      { metadata: { name: 'other' } },
      { spec: { expirationSeconds: 599 } },
      { spec: { boundObjectRef: { kind: 'Secret', name: 'missing' } } },
      { spec: { boundObjectRef: { kind: 'Pod', apiVersion: 'apps/v1', name: 'missing' } } },
    ].map((body) => ({ method: 'POST', path: '/{name}/token', body }) as const),
    { method: 'GET', path: '/{name}', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
  ],
};

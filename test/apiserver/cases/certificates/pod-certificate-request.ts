import type { CaseTable } from '../case.ts';

/** PKCS#10 requests for an Ed25519 key: one that is empty, and one with a subject and a host name. */
const STUB =
  'MH8wMwIBADAAMCowBQYDK2VwAyEAFZuWqh6D+X8yHJpgfFLM/D7GAgEoElGrVHl54MxSkCugADAFBgMrZXADQQCJexiKEq7VFAJ+EGYzu8EYXv/SD2Ia1kaYtA3YBt5bDZALPm129lOc1VUzpMRrQdwUhGxf0qJEj79HqMbeZ4kB';
const NAMED =
  'MIG2MGoCAQAwDDEKMAgGA1UEAwwBYTAqMAUGAytlcAMhABWblqoeg/l/MhyaYHxSzPw+xgIBKBJRq1R5eeDMUpAroCswKQYJKoZIhvcNAQkOMRwwGjAYBgNVHREEETAPgg1hLmV4YW1wbGUuY29tMAUGAytlcANBACvCuXix2iFen+l7ua4cCxcGWmmeigzPUr5ykHDh5BNx0nPIHnUJOxkbcH6vpyL/J2GxFDlR/9+oe3GplOyvIgw=';

const condition = (type: string, status = 'True') => ({
  type,
  status,
  reason: 'Case',
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

export const podCertificateRequestCases: CaseTable = {
  group: 'certificates.k8s.io',
  kind: 'PodCertificateRequest',
  since: '1.37',
  path: '/apis/certificates.k8s.io/v1/namespaces/default/podcertificaterequests',
  warnings: 'all',
  base: {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'PodCertificateRequest',
    metadata: { name: 'case-request' },
    spec: {
      signerName: 'example.com/signer',
      podName: 'web',
      podUID: 'p',
      serviceAccountName: 'app',
      serviceAccountUID: 's',
      nodeName: 'node-1',
      nodeUID: 'n',
      stubPKCS10Request: STUB,
    },
  },
  create: [
    {},
    ...['signerName', 'podName', 'podUID', 'serviceAccountName', 'serviceAccountUID', 'nodeName', 'nodeUID'].map(
      (field) => ({ [`spec.${field}`]: undefined }),
    ),
    ...[undefined, 'YWJj', NAMED].map((request) => ({ 'spec.stubPKCS10Request': request })),
    ...[0, 3599, 3600, 7_862_400, 7_862_401].map((seconds) => ({ 'spec.maxExpirationSeconds': seconds })),
    { 'spec.signerName': 'kubernetes.io/signer', 'spec.maxExpirationSeconds': 86_401 },
    { 'spec.unverifiedUserAnnotations': { 'example.com/a': 'b' } },
    { 'spec.unverifiedUserAnnotations': { plain: 'b' } },
    { status: { conditions: [condition('Denied')] } },
  ],
  update: [{ 'spec.podName': 'other' }, { 'metadata.labels': { a: 'b' } }],
  status: [
    ...['Denied', 'Failed', 'Issued', 'Other'].map((type) => ({ 'status.conditions': [condition(type)] })),
    { 'status.conditions': [condition('Denied', 'False')] },
    { 'status.conditions': [condition('Denied'), condition('Failed')] },
    { 'status.conditions': [condition('Denied')], 'status.certificateChain': 'text' },
    { 'status.certificateChain': 'text' },
  ],
  requests: [
    { method: 'GET', path: '/{name}', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    ...['signerName', 'podName', 'nodeName', 'podUID'].map(
      (field) => ({ method: 'GET', path: `?fieldSelector=spec.${field}=none` }) as const,
    ),
    { method: 'DELETE', path: '/{name}?dryRun=All' },
  ],
};

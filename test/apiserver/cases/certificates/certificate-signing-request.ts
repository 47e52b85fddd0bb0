import type { JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { CaseTable } from '../case.ts';

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';

/** Requests in PEM: of jane in the group readers, and of a client in the group system:masters. */
const JANE =
  'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIY01JR0RBZ0VBTUNFeEVEQU9CZ05WQkFvTUIzSmxZV1JsY25NeERUQUxCZ05WQkFNTUJHcGhibVV3V1RBVApCZ2NxaGtqT1BRSUJCZ2dxaGtqT1BRTUJCd05DQUFTaHFFbCtBNnQxb1BER0RuSmJBemxaR0EzSUtnNWlmOGs1ClBMNk1JelZzYStiTEU0ZDVkWnhpSnJ5dHZzU0hOeUloSlZmeXRpbDdXZlc4cHpsa0tVZVpvQUF3Q2dZSUtvWkkKemowRUF3SURTQUF3UlFJZ2FmZUoxck5aT1NQSWRDUlpzbnBPZzdwbmRON3kwUG5aUEdCa01qUVhFellDSVFDUQpwQ0lsR3hYYTQ4TEFaR0xSNGNqSmlSbU1SSDZhenZmb2ZwcHZlMHdmZFE9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K';
const MASTER =
  'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIak1JR0tBZ0VBTUNneEZ6QVZCZ05WQkFvTURuTjVjM1JsYlRwdFlYTjBaWEp6TVEwd0N3WURWUVFEREFSaQpiM056TUZrd0V3WUhLb1pJemowQ0FRWUlLb1pJemowREFRY0RRZ0FFb2FoSmZnT3JkYUR3eGc1eVd3TTVXUmdOCnlDb09Zbi9KT1R5K2pDTTFiR3ZteXhPSGVYV2NZaWE4cmI3RWh6Y2lJU1ZYOHJZcGUxbjF2S2M1WkNsSG1hQUEKTUFvR0NDcUdTTTQ5QkFNQ0EwZ0FNRVVDSVFDclY5bWxRcklEajJSelhBQUdDSTVzcTE5b3JLaXh6MnBHNDlqMApkbVI4Z1FJZ2ZUem5TZEFLbkx0dnRiYWtoQmJEangrY25kMVplaW9WSzB1SUNKdHl1blk9Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=';
const CERTIFICATE =
  'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJkRENDQVJ1Z0F3SUJBZ0lVVzljcUtFSkptempBYlk0NFR2cDAzRHpXTitjd0NnWUlLb1pJemowRUF3SXcKRHpFTk1Bc0dBMVVFQXd3RWFtRnVaVEFnRncweU5qRXlNakF3TWpFNU1qbGFHQTh5TVRJMk1URXlOakF5TVRreQpPVm93RHpFTk1Bc0dBMVVFQXd3RWFtRnVaVEJaTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEEwSUFCS0dvClNYNERxM1dnOE1ZT2Nsc0RPVmtZRGNncURtSi95VGs4dm93ak5XeHI1c3NUaDNsMW5HSW12SzIreEljM0lpRWwKVi9LMktYdFo5YnluT1dRcFI1bWpVekJSTUIwR0ExVWREZ1FXQkJTU21Cd3RjNkxjR1VRaTNMbU9BSlA0akpDMQpSVEFmQmdOVkhTTUVHREFXZ0JTU21Cd3RjNkxjR1VRaTNMbU9BSlA0akpDMVJUQVBCZ05WSFJNQkFmOEVCVEFECkFRSC9NQW9HQ0NxR1NNNDlCQU1DQTBjQU1FUUNJR3gydko5akRTRnBrQitFRGhuaE9MSUd0MWcwYjNDSXNSU1kKSG9NajEzUXJBaUJ1TXBPd29reGJNL0tyd2VYWWl1UVRvK1hNZFRnamoxdXVVK1hRd1NQVWVnPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=';
/** The first request with another signature. */
const FORGED = Buffer.from(
  Buffer.from(JANE, 'base64')
    .toString()
    .replace(/(.)(.{9}\n-----END)/, (_, one: string, rest: string) => (one === 'A' ? 'B' : 'A') + rest),
).toString('base64');

const condition = (type: string, status = 'True'): JsonObject => ({ type, status, reason: 'Case' });
const approval = (...conditions: readonly JsonObject[]): JsonObject => ({ status: { conditions: [...conditions] } });

export const certificateSigningRequestCases: CaseTable = {
  group: 'certificates.k8s.io',
  kind: 'CertificateSigningRequest',
  path: '/apis/certificates.k8s.io/v1/certificatesigningrequests',
  base: {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name: 'case-csr', labels: { app: 'csr' } },
    spec: { request: JANE, signerName: 'example.com/signer', usages: ['client auth', 'digital signature'] },
  },
  create: [
    {},
    { 'spec.request': undefined },
    { 'spec.request': 'bm9uZQ==' },
    { 'spec.request': '!!' },
    { 'spec.request': CERTIFICATE },
    { 'spec.request': FORGED },
    { 'spec.request': MASTER },
    { 'spec.request': MASTER, 'spec.signerName': 'kubernetes.io/kube-apiserver-client' },
    { 'spec.signerName': 'kubernetes.io/kube-apiserver-client' },
    { 'spec.signerName': undefined },
    { 'spec.signerName': 'signer' },
    { 'spec.signerName': 'example/signer' },
    { 'spec.signerName': 'example.com/a/b' },
    { 'spec.signerName': 'Example.com/signer' },
    { 'spec.signerName': 'example.com/Signer' },
    { 'spec.signerName': 'example.com/' },
    { 'spec.signerName': 'kubernetes.io/legacy-unknown' },
    { 'spec.usages': undefined },
    { 'spec.usages': [] },
    { 'spec.usages': ['odd'] },
    { 'spec.usages': ['any', 'any'] },
    { 'spec.expirationSeconds': 600 },
    { 'spec.expirationSeconds': 599 },
    { 'spec.expirationSeconds': -1 },
    { 'spec.username': 'other', 'spec.groups': ['other'], 'spec.uid': 'x', 'spec.extra': { a: ['b'] } },
    { status: approval(condition('Approved'))['status'] as JsonObject },
    { 'metadata.name': 'Any_Name' },
    { 'metadata.name': 'a%b' },
    { 'metadata.name': undefined },
    { 'spec.unknown': 1 },
  ],
  update: [
    { 'spec.usages': [], 'spec.groups': [] },
    {},
    { 'spec.signerName': 'example.com/other' },
    { 'spec.usages': ['odd'] },
    { 'metadata.labels': undefined },
    { 'metadata.labels': { 'a b': 'c' } },
    { status: approval(condition('Approved'))['status'] as JsonObject },
  ],
  status: [
    {},
    { 'status.certificate': CERTIFICATE },
    { 'status.certificate': JANE },
    { 'status.certificate': 'bm9uZQ==' },
    { 'status.conditions': [condition('Approved')] },
    { 'status.conditions': [condition('Failed')] },
    { 'status.conditions': [condition('Failed', 'False')] },
    { 'status.conditions': [condition('Odd', 'False')] },
    { 'status.conditions': [condition('Odd', 'Odd')] },
    { 'status.conditions': [condition('Odd'), condition('Odd')] },
    { 'status.conditions': [{ type: 'Odd' }] },
    { 'status.conditions': [{ status: 'True' }] },
  ],
  requests: [
    { method: 'GET', path: '/{name}/approval' },
    ...[
      approval(condition('Approved')),
      approval(condition('Denied')),
      approval(condition('Approved'), condition('Denied')),
      approval(condition('Approved', 'False')),
      approval(condition('Odd', 'False')),
      { status: { certificate: CERTIFICATE } },
      { spec: { signerName: 'example.com/other' } },
    ].map((body) => ({ method: 'PATCH', path: '/{name}/approval?dryRun=All', type: 'merge', body }) as const),
    { method: 'GET', path: '/{name}', accept: TABLE },
    { method: 'GET', path: '?fieldSelector=spec.signerName%3Dexample.com/signer', accept: TABLE },
    { method: 'GET', path: '?fieldSelector=spec.username%3Dx' },
    { method: 'PATCH', path: '/{name}?dryRun=All', type: 'strategic', body: { metadata: { labels: { a: 'b' } } } },
    { method: 'DELETE', path: '/{name}?dryRun=All' },
  ],
  sequences: { 'nobody owns the spec': [{ verb: 'create', by: 'maker' }] },
};

/** One that is approved and issued. */
export const issuedCertificateCases: CaseTable = {
  group: 'certificates.k8s.io',
  kind: 'CertificateSigningRequest',
  path: '/apis/certificates.k8s.io/v1/certificatesigningrequests',
  base: {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name: 'case-issued' },
    spec: { request: JANE, signerName: 'example.com/signer', usages: ['client auth'], expirationSeconds: 86400 },
  },
  existing: { 'status.certificate': CERTIFICATE, 'status.conditions': [condition('Failed')] },
  status: [
    {},
    { 'status.certificate': undefined },
    { 'status.certificate': Buffer.from(`${Buffer.from(CERTIFICATE, 'base64')}\n`).toString('base64') },
    { 'status.conditions': undefined },
    { 'status.conditions[0].message': 'more' },
  ],
  requests: [{ method: 'GET', path: '/{name}', accept: TABLE }],
};

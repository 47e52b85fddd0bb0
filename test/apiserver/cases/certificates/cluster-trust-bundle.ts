import type { CaseTable } from '../case.ts';

const CA = `-----BEGIN CERTIFICATE-----
MIH4MIGroAMCAQICFE/DXY90byLDnkYx/z8imKJ+DDBPMAUGAytlcDARMQ8wDQYD
VQQDDAZjYXNlLWEwIBcNMjcwMTA4MjIzMTA4WhgPMjEyNjEyMTUyMjMxMDhaMBEx
DzANBgNVBAMMBmNhc2UtYTAqMAUGAytlcAMhABWblqoeg/l/MhyaYHxSzPw+xgIB
KBJRq1R5eeDMUpAroxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBALgms37/
Vkm6jzZ4QFwjOtAv0fDnKfWDX6jRSMjILSU9egleFmSxQWpX6CTwvOWcimpdJe0H
ebaZYTR6n6QQywQ=
-----END CERTIFICATE-----
`;
const OTHER_CA = `-----BEGIN CERTIFICATE-----
MIH4MIGroAMCAQICFAvbnyI9LGXpWJTWjiNv56cfU6fnMAUGAytlcDARMQ8wDQYD
VQQDDAZjYXNlLWIwIBcNMjcwMTA4MjIzMTA4WhgPMjEyNjEyMTUyMjMxMDhaMBEx
DzANBgNVBAMMBmNhc2UtYjAqMAUGAytlcAMhAKWnCAUYmBUUwEEy3eRINhIe5mSP
1zxpLaJ8YuW6Xke7oxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAPLFRkFs
XHM8h7gtX5DNouIIC3VvN9e0ZDzBbcd8VGhmPpJjgwqOOQ5XCXphvS6LSbF6k1uU
kWypLEm0l22u2Ac=
-----END CERTIFICATE-----
`;
const LEAF = `-----BEGIN CERTIFICATE-----
MIHxMIGkoAMCAQICFEkiondtsWt40tGJp0boyTcOlAV7MAUGAytlcDAPMQ0wCwYD
VQQDDARsZWFmMCAXDTI3MDEwODIyMzEwOFoYDzIxMjYxMjE1MjIzMTA4WjAPMQ0w
CwYDVQQDDARsZWFmMCowBQYDK2VwAyEAFZuWqh6D+X8yHJpgfFLM/D7GAgEoElGr
VHl54MxSkCujEDAOMAwGA1UdEwEB/wQCMAAwBQYDK2VwA0EAo6jQD97QpQXHtFOF
pSkVtAlWjcw4NgzY/fzDQmrWfzSDw75Yyc3YCw2rZvGTAN9LYlry948apDHdu9w+
eFkVAg==
-----END CERTIFICATE-----
`;
const SIGNER = 'example.com/signer';

export const clusterTrustBundleCases: CaseTable = {
  group: 'certificates.k8s.io',
  kind: 'ClusterTrustBundle',
  since: '1.37',
  path: '/apis/certificates.k8s.io/v1/clustertrustbundles',
  warnings: 'all',
  base: {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'ClusterTrustBundle',
    metadata: { name: 'case-bundle' },
    spec: { trustBundle: CA },
  },
  create: [
    {},
    { spec: undefined },
    ...['', 'text', CA + OTHER_CA, CA + CA, LEAF, `text\n${CA}`, CA.replaceAll('CERTIFICATE', 'KEY')].map((text) => ({
      'spec.trustBundle': text,
    })),
    { 'metadata.name': 'example.com:signer:a' },
    ...['example.com:signer:a', 'example.com:signer:', 'example.com:signer:A', 'a'].map((name) => ({
      'metadata.name': name,
      'spec.signerName': SIGNER,
    })),
    { 'metadata.name': 'a:b:c', 'spec.signerName': 'a/b' },
  ],
  update: [{ 'spec.trustBundle': OTHER_CA }, { 'spec.trustBundle': '' }, { 'spec.signerName': SIGNER }],
  requests: [
    { method: 'GET', path: '/{name}', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    { method: 'GET', path: `?fieldSelector=spec.signerName=${SIGNER}` },
    { method: 'GET', path: '?fieldSelector=spec.trustBundle=a' },
    { method: 'DELETE', path: '/{name}?dryRun=All' },
  ],
};

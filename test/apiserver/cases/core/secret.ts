import type { CaseTable } from '../case.ts';

const TYPE = 'kubernetes.io';

export const secretCases: CaseTable = {
  group: 'core',
  kind: 'Secret',
  path: '/api/v1/namespaces/default/secrets',
  warnings: true,
  base: { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'case-secret' }, data: { a: 'YWJj' } },
  create: [
    { immutable: true },
    { data: { empty: '' }, stringData: { text: 'plain', none: '' } },
    { type: `${TYPE}/basic-auth`, data: undefined },
    { type: `${TYPE}/basic-auth`, data: { username: '' } },
    { type: `${TYPE}/ssh-auth`, data: undefined },
    { type: `${TYPE}/ssh-auth`, data: { 'ssh-privatekey': 'YWJj' } },
    { type: `${TYPE}/tls`, data: { 'tls.crt': 'YWJj', 'tls.key': 'YWJj' } },
    { type: `${TYPE}/tls`, data: undefined },
    { type: `${TYPE}/dockerconfigjson`, data: { '.dockerconfigjson': 'e30=' } },
    { type: `${TYPE}/dockercfg`, data: { '.dockercfg': 'e30=' } },
    { type: `${TYPE}/service-account-token`, 'metadata.annotations': { [`${TYPE}/service-account.name`]: 'a' } },
  ],
  update: [{ type: 'other' }, { immutable: true }],
};

import { type FieldError, fieldInvalid } from '../../errors.ts';
import { ownOf } from '../../scheme/json.ts';
import { isAmong } from '../../scheme/lists.ts';
import { compareQuantities } from '../../scheme/quantity.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { validateScopes } from './quota-scopes.ts';
import { quantityOf, validateQuotaResourceName, validateResourceAmount } from './resource-names.ts';
import { type ResourceQuotaSpec, type ResourceQuotaStatus, resourceQuota } from './resource-quota.ts';

/** ResourceQuota. Source: Kubernetes core/v1, registry/core/resourcequota. */
export const resourceQuotas = defineKind(resourceQuota, {
  plural: 'resourcequotas',
  shortNames: ['quota'],
  scope: 'Namespaced',
  undelete: { wave: 'last' },
  strategy: { returnsDeleted: true },
  subresources: [
    statusOf(resourceQuota, {
      validate: ({ status }) => [
        ...validateAmounts(status.hard, 'status.hard'),
        ...validateAmounts(status.used, 'status.used'),
      ],
    }),
  ],
  validate: ({ spec }) => validateSpec(spec),
  validateUpdate: ({ spec }, old) => [
    ...validateSpec(spec),
    ...(sameSet(spec.scopes, old.spec.scopes)
      ? []
      : [fieldInvalid('spec.scopes', spec.scopes ?? null, 'field is immutable')]),
  ],
  warnings: ({ spec }, old) => (old === undefined ? oddBounds(spec.hard ?? {}) : []),
  columns: [
    nameColumn,
    column('Request', 'Usage and quota for resource requests and object counts.', ({ status }) =>
      usageText(status, false),
    ),
    column('Limit', 'Usage and quota for resource limits.', ({ status }) => usageText(status, true)),
    ageColumn,
  ],
});

/** `cpu: 1/2, pods: 3/10`. */
const usageText = ({ hard = {}, used = {} }: ResourceQuotaStatus, isLimit: boolean): string =>
  Object.keys(hard)
    .filter((name) => name.startsWith('limits.') === isLimit)
    .sort()
    .map((name) => `${name}: ${ownOf(used, name) ?? '0'}/${hard[name]}`)
    .join(', ');

const validateSpec = (spec: ResourceQuotaSpec): readonly FieldError[] => [
  ...validateAmounts(spec.hard, 'spec.hard'),
  ...validateScopes(spec, 'spec'),
];

const validateAmounts = (amounts: Readonly<Record<string, string>> | undefined, field: string): readonly FieldError[] =>
  Object.entries(amounts ?? {}).flatMap(([name, amount]) => [
    ...validateQuotaResourceName(name, `${field}[${name}]`),
    ...validateResourceAmount(name, amount, `${field}[${name}]`),
  ]);

const sameSet = (a: readonly string[] = [], b: readonly string[] = []): boolean =>
  a.every((one) => isAmong(b, one)) && b.every((one) => isAmong(a, one));

/** Requests that may be more than the limits. */
const oddBounds = (hard: Readonly<Record<string, string>>): readonly string[] =>
  ['cpu', 'memory', 'storage', 'ephemeral-storage'].flatMap((name) => {
    const plain = name === 'cpu' || name === 'memory' ? [name] : [];
    const request = [`requests.${name}`, ...plain].find((one) => hard[one] !== undefined);
    const limit = `limits.${name}`;
    if (request === undefined || hard[limit] === undefined) return [];
    if (compareQuantities(quantityOf(hard[request]), quantityOf(hard[limit])) <= 0) return [];
    return [`ResourceQuota ${request} (${hard[request]}) should be less than ${limit} (${hard[limit]})`];
  });

import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { dns1123Subdomain, pathSegment } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { ipFaults } from '../meta/ip-rules.ts';
import { same } from '../meta/rules.ts';
import { type IPAddress, ipAddress, parentReference } from './ip-address.ts';
import { requiredSegment } from './typed-reference.ts';

/**
 * IPAddress: its name is the address, so that each address is allocated only once. Source: Kubernetes networking/v1,
 * registry/networking/ipaddress.
 */
export const ipAddresses = defineKind(ipAddress, {
  plural: 'ipaddresses',
  shortNames: ['ip'],
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create', 'update'] },
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  undelete: { isRoutine: () => true },
  validate: validateIpAddress,
  validateUpdate: (next, old) => [
    ...validateIpAddress(next),
    ...(same(next.spec.parentRef, old.spec.parentRef)
      ? []
      : [fieldInvalid('spec.parentRef', goForm(next.spec.parentRef, parentReference), 'field is immutable')]),
  ],
  strategy: { validateName: ipFaults },
  columns: [
    nameColumn,
    column('ParentRef', 'Object that the address is allocated to.', parentText),
    { ...ageColumn, isUnnamed: true },
  ],
});

function parentText({ spec }: IPAddress): string {
  const parent = spec.parentRef;
  if (parent === undefined || parent === null) return '<none>';
  const { group = '', resource = '', namespace = '', name = '' } = parent;
  const type = `${resource}${group === '' ? '' : `.${group}`}`.toLowerCase();
  return [type, ...(namespace === '' ? [] : [namespace]), name].join('/');
}

function validateIpAddress({ spec }: IPAddress): readonly FieldError[] {
  const field = 'spec.parentRef';
  const parent = spec.parentRef;
  if (parent === undefined || parent === null) return [fieldRequired(field, '')];
  const { group = '', namespace = '' } = parent;
  const optional = (part: string, value: string, faults: readonly string[]): readonly FieldError[] =>
    value === '' ? [] : faults.map((text) => fieldInvalid(`${field}.${part}`, value, text));
  return [
    ...optional('group', group, dns1123Subdomain(group)),
    ...requiredSegment(parent.resource, `${field}.resource`),
    ...requiredSegment(parent.name, `${field}.name`),
    ...optional('namespace', namespace, pathSegment(namespace, false)),
  ];
}

import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf } from '../define-kind.ts';
import { parseCidr } from '../meta/ip.ts';
import { canonicalCidr } from '../meta/ip-rules.ts';
import { type ServiceCIDR, serviceCIDR } from './service-cidr.ts';

/**
 * ServiceCIDR: ranges that Services get their addresses from. Source: Kubernetes networking/v1,
 * registry/networking/servicecidr.
 */
export const serviceCidrs = defineKind(serviceCIDR, {
  plural: 'servicecidrs',
  scope: 'Cluster',
  variants: [
    [{ until: '1.35' }, { keepsStatusOnCreate: true, keepsStatusOnUpdate: true, strategy: { resetFields: [] } }],
  ],
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  subresources: [statusOf(serviceCIDR, { ...ONLY_STATUS })],
  validate: ({ spec }) => validateCidrs(spec.cidrs ?? [], spec),
  validateUpdate: validateChange,
  columns: [
    nameColumn,
    column('CIDRs', 'IP ranges, in CIDR notation.', ({ spec }) => (spec.cidrs ?? []).join(',')),
    ageColumn,
  ],
});

const FIELD = 'spec.cidrs';

function validateCidrs(cidrs: readonly string[], spec: ServiceCIDR['spec']): readonly FieldError[] {
  if (cidrs.length === 0) return [fieldRequired(FIELD, 'at least one CIDR required')];
  if (cidrs.length > 2) return [fieldInvalid(FIELD, { CIDRs: spec.cidrs }, 'may only hold up to 2 values')];
  const errors = cidrs.flatMap((cidr, i) => [...canonicalCidr(`${FIELD}[${i}]`, cidr)]);
  const [first, second] = cidrs.map((cidr) => parseCidr(cidr)?.family);
  if (first !== undefined && first === second) {
    const why = 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64';
    errors.push(fieldInvalid(FIELD, cidrs, why));
  }
  return errors;
}

/** The ranges cannot change, except that a second one may be added. */
function validateChange({ spec }: ServiceCIDR, { spec: before }: ServiceCIDR): readonly FieldError[] {
  const cidrs = spec.cidrs ?? [];
  const old = before.cidrs ?? [];
  const why = 'field is immutable';
  const isExtended = old.length === 1 && cidrs.length === 2;
  if (cidrs.length !== old.length && !isExtended) return [fieldInvalid(FIELD, cidrs, why)];
  const changed = old.flatMap((cidr, i) => (cidr === cidrs[i] ? [] : [fieldInvalid(`${FIELD}[${i}]`, cidrs[i], why)]));
  return isExtended ? [...changed, ...validateCidrs(cidrs, spec)] : changed;
}

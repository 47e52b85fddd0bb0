import { type FieldError, fieldDuplicate, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { familyOf, legacyIp } from '../meta/ip-rules.ts';
import type { Service } from './service.ts';
import { isHeadless, NO_CLUSTER_IP } from './service-traits.ts';

/**
 * Validation of clusterIP, clusterIPs, ipFamilies and ipFamilyPolicy. Source: Kubernetes core/validation
 * ValidateServiceClusterIPsRelatedFields.
 */

const FAMILIES = ['IPv4', 'IPv6'] as const;
const POLICIES = ['PreferDualStack', 'RequireDualStack', 'SingleStack'] as const;

/** Validates that the fields are consistent. Runs before addresses are allocated, and again with the other rules. */
export function validateAddresses(service: Service, old: Service | undefined): readonly FieldError[] {
  const { spec } = service;
  if (spec.type === 'ExternalName') return [];
  const { clusterIPs = [], ipFamilies = [], ipFamilyPolicy } = spec;
  const errors = [...validateFirst(service)];
  const isRepeated = repeats(ipFamilies);
  for (const [i, family] of ipFamilies.entries()) {
    const field = `spec.ipFamilies[${i}]`;
    if (!FAMILIES.some((known) => known === family)) errors.push(fieldNotSupported(field, family, FAMILIES));
    if (isRepeated[i]) errors.push(fieldDuplicate(field, family));
  }
  if (ipFamilyPolicy !== undefined && !POLICIES.some((known) => known === ipFamilyPolicy))
    errors.push(fieldNotSupported('spec.ipFamilyPolicy', ipFamilyPolicy, POLICIES));
  const faults = validateClusterIps(clusterIPs, old?.spec.clusterIPs);
  errors.push(...faults);
  if (clusterIPs.length > 2) errors.push(fieldInvalid('spec.clusterIPs', clusterIPs, 'may only hold up to 2 values'));
  // The following checks would report good values because of these errors.
  if (faults.length > 0) return errors;
  const families = clusterIPs.map(familyOf);
  if (clusterIPs.length > 1 && !(families.includes('IPv4') && families.includes('IPv6')))
    errors.push(fieldInvalid('spec.clusterIPs', clusterIPs, 'may specify no more than one IP for each IP family'));
  if (isHeadless(service)) return errors;
  for (const [i, ip] of clusterIPs.entries()) {
    const wanted = ipFamilies[i];
    if ((wanted === 'IPv4' || wanted === 'IPv6') && families[i] !== wanted)
      errors.push(
        fieldInvalid(`spec.clusterIPs[${i}]`, ip, `expected an ${wanted} value as indicated by \`ipFamilies[${i}]\``),
      );
  }
  return errors;
}

function validateFirst({ spec }: Service): readonly FieldError[] {
  const { clusterIP = '', clusterIPs = [] } = spec;
  const refuse = (why: string): readonly FieldError[] => [fieldInvalid('spec.clusterIPs', clusterIPs, why)];
  if (clusterIP === '') return clusterIPs.length === 0 ? [] : refuse('must be empty when `clusterIP` is not specified');
  if (clusterIPs.length === 0) return [fieldRequired('spec.clusterIPs', '')];
  return clusterIPs[0] === clusterIP ? [] : refuse('first value must match `clusterIP`');
}

function validateClusterIps(ips: readonly string[], existing: readonly string[] | undefined): readonly FieldError[] {
  return ips.flatMap((ip, i) => {
    if (i > 0 || ip !== NO_CLUSTER_IP) return [...legacyIp(`spec.clusterIPs[${i}]`, ip, existing)];
    return ips.length === 1 ? [] : [fieldInvalid('spec.clusterIPs', ips, "'None' must be the first and only value")];
  });
}

/**
 * The primary address and family are immutable while the Service has any; the secondary ones can be added and removed.
 */
export function validateAddressChange(next: Service, old: Service): readonly FieldError[] {
  if (next.spec.type === 'ExternalName' || old.spec.type === 'ExternalName') return [];
  const headless = isHeadless(next);
  const wasHeadless = isHeadless(old);
  return [
    ...(headless && wasHeadless ? [] : validateIpChange(next, old)),
    ...(headless || wasHeadless ? [] : validateFamilyChange(next, old)),
  ];
}

const FIXED = 'may not change once set';

function validateIpChange({ spec }: Service, { spec: before }: Service): readonly FieldError[] {
  const ips = spec.clusterIPs ?? [];
  const old = before.clusterIPs ?? [];
  const refuse = (i: number, why: string): FieldError => fieldInvalid(`spec.clusterIPs[${i}]`, spec.clusterIPs, why);
  if (old.length === ips.length) return old.flatMap((ip, i) => (ip === ips[i] ? [] : [refuse(i, FIXED)]));
  const errors: FieldError[] = [];
  if (ips.length === 0) errors.push(refuse(0, 'primary clusterIP can not be unset'));
  else if (old.length > 0 && ips[0] !== old[0]) errors.push(refuse(0, FIXED));
  if (old.length > ips.length && ips.length === 1) errors.push(...validateRelease(spec, 'clusterIP'));
  return errors;
}

function validateFamilyChange({ spec }: Service, { spec: before }: Service): readonly FieldError[] {
  const families = spec.ipFamilies ?? [];
  const old = before.ipFamilies ?? [];
  const refuse = (value: unknown, why: string): FieldError => fieldInvalid('spec.ipFamilies[0]', value, why);
  if (old.length === families.length)
    return old.flatMap((family, i) => (family === families[i] ? [] : [refuse(spec.ipFamilies, FIXED)]));
  const errors: FieldError[] = [];
  if (old.length > families.length && (spec.clusterIPs ?? []).length === 0)
    errors.push(refuse(spec.ipFamilies, 'primary ipFamily can not be unset'));
  // kube-apiserver shows the addresses here, not the families.
  if (families.length > 0 && old.length > 0 && families[0] !== old[0]) errors.push(refuse(spec.clusterIPs, FIXED));
  if (old.length > families.length && families.length === 1) errors.push(...validateRelease(spec, 'ipFamily'));
  return errors;
}

const validateRelease = ({ ipFamilyPolicy }: Service['spec'], what: string): readonly FieldError[] =>
  ipFamilyPolicy === 'SingleStack'
    ? []
    : [
        fieldInvalid(
          'spec.ipFamilyPolicy',
          ipFamilyPolicy,
          `must be set to 'SingleStack' when releasing the secondary ${what}`,
        ),
      ];

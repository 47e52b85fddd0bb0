import type { Service } from '../api/core/service.ts';
import { validateAddresses } from '../api/core/service-address-rules.ts';
import { NO_CLUSTER_IP, needsClusterIp, sameList } from '../api/core/service-traits.ts';
import type { IpFamily } from '../api/meta/ip.ts';
import { familyOf } from '../api/meta/ip-rules.ts';
import { type FieldError, fieldInvalid, invalid } from '../errors.ts';

/**
 * Fills ipFamilyPolicy and ipFamilies from the request and the cluster's configuration; `configured` begins with the
 * family of single-stack Services. Errors: ApiError 422. Source: Kubernetes registry/core/service/storage/alloc.go
 * initIPFamilyFields.
 */
export function chooseFamilies(next: Service, old: Service | undefined, configured: readonly IpFamily[]): void {
  const { spec } = next;
  if (!needsClusterIp(next) || staysPreferred(next, old)) return;
  const isSelectorless = spec.clusterIP === NO_CLUSTER_IP && Object.keys(spec.selector ?? {}).length === 0;
  spec.ipFamilyPolicy ??= old?.spec.ipFamilyPolicy ?? (isSelectorless ? 'RequireDualStack' : 'SingleStack');
  refuse(next, validateAddresses(next, old));
  refuse(next, [...followPolicy(next, old), ...addFamiliesOfIps(next, configured)]);
  const other = (family: string | undefined): IpFamily => (family === 'IPv4' ? 'IPv6' : 'IPv4');
  const primary = configured[0] ?? 'IPv4';
  if (isSelectorless) {
    // The endpoints of such a Service are unknown, so both families are right whatever the cluster has.
    const families = (spec.ipFamilies ?? []).length === 0 ? [primary] : [...(spec.ipFamilies ?? [])];
    if (families.length < 2 && spec.ipFamilyPolicy !== 'SingleStack') families.push(other(families[0]));
    spec.ipFamilies = families;
    return;
  }
  refuse(next, validateConfigured(next, configured));
  const families = (spec.ipFamilies ?? []).length === 0 ? [primary] : [...(spec.ipFamilies ?? [])];
  if (spec.ipFamilyPolicy !== 'SingleStack' && families.length === 1 && configured.length === 2)
    families.push(other(families[0]));
  spec.ipFamilies = families;
}

/** A PreferDualStack Service keeps its families when the cluster gains or loses one. */
export function staysPreferred(next: Service, old: Service | undefined): boolean {
  if (old === undefined || next.spec.ipFamilyPolicy !== 'PreferDualStack') return false;
  return (
    old.spec.type === next.spec.type &&
    needsClusterIp(next) &&
    (old.spec.ipFamilyPolicy ?? 'PreferDualStack') === 'PreferDualStack' &&
    sameList(next.spec.clusterIPs, old.spec.clusterIPs) &&
    sameList(next.spec.ipFamilies, old.spec.ipFamilies)
  );
}

function refuse({ metadata }: Service, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalid({ group: '', kind: 'Service' }, metadata.name ?? '', errors);
}

const POLICY = 'spec.ipFamilyPolicy';
const listed = (list: readonly unknown[] | undefined): number => (list ?? []).length;

/** Applies the policy, which determines the allowed number of addresses and families. */
function followPolicy({ spec }: Service, old: Service | undefined): readonly FieldError[] {
  const errors: FieldError[] = [];
  const isSingle = spec.ipFamilyPolicy === 'SingleStack';
  const report = (why: string): unknown => errors.push(fieldInvalid(POLICY, spec.ipFamilyPolicy, why));
  if (old !== undefined && isSingle) {
    // Fields that the client did not change follow the policy.
    if (sameList(spec.clusterIPs, old.spec.clusterIPs)) shorten(spec, 'clusterIPs');
    if (sameList(spec.ipFamilies, old.spec.ipFamilies)) shorten(spec, 'ipFamilies');
  } else if (old !== undefined) {
    const isReduced = (part: 'clusterIPs' | 'ipFamilies'): boolean =>
      listed(spec[part]) > 0 && listed(spec[part]) < listed(old.spec[part]);
    if (isReduced('clusterIPs')) report("must be 'SingleStack' to release the secondary cluster IP");
    if (isReduced('ipFamilies')) report("must be 'SingleStack' to release the secondary IP family");
  }
  if (!isSingle) return errors;
  const wanted = "must be 'RequireDualStack' or 'PreferDualStack' when multiple";
  if (listed(spec.clusterIPs) === 2) report(`${wanted} cluster IPs are specified`);
  if (listed(spec.ipFamilies) === 2) report(`${wanted} IP families are specified`);
  return errors;
}

function shorten(spec: Service['spec'], part: 'clusterIPs' | 'ipFamilies'): void {
  const list = spec[part];
  if (list !== undefined && list.length > 1) spec[part] = list.slice(0, 1);
}

function addFamiliesOfIps({ spec }: Service, configured: readonly IpFamily[]): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const [i, ip] of (spec.clusterIPs ?? []).entries()) {
    if (ip === NO_CLUSTER_IP) break;
    const family = familyOf(ip);
    if (family === undefined || i < listed(spec.ipFamilies)) continue;
    if (configured.includes(family)) spec.ipFamilies = [...(spec.ipFamilies ?? []), family];
    else
      errors.push(
        fieldInvalid(`spec.clusterIPs[${i}]`, spec.clusterIPs, `${family} is not configured on this cluster`),
      );
  }
  return errors;
}

function validateConfigured({ spec }: Service, configured: readonly IpFamily[]): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (spec.ipFamilyPolicy === 'RequireDualStack' && configured.length < 2)
    errors.push(fieldInvalid(POLICY, spec.ipFamilyPolicy, 'this cluster is not configured for dual-stack services'));
  for (const [i, family] of (spec.ipFamilies ?? []).entries())
    if (!configured.some((one) => one === family))
      errors.push(fieldInvalid(`spec.ipFamilies[${i}]`, family, 'not configured on this cluster'));
  return errors;
}

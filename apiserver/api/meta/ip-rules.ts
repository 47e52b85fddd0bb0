import { type FieldError, fieldInvalid, ratcheted } from '../../errors.ts';
import { isAmong } from '../../scheme/lists.ts';
import { serves } from '../gates/serving.ts';
import { contains, formatCidr, formatIp, type IpAddress, type IpFamily, parseCidr, parseIp } from './ip.ts';

/**
 * Validation of fields that hold IP addresses and CIDRs. Source: apimachinery pkg/util/validation/ip.go.
 */

/** Without the gate, old fields also take leading zeros, mapped addresses and bits beyond a prefix. */
const isStrict = (): boolean => serves({ gate: 'StrictIPCIDRValidation' });

/**
 * A field that is older than the strict rules: any spelling of IPv6 is valid. Values in `existing` were accepted
 * earlier and still are.
 */
export function legacyIp(field: string, value: string, existing: readonly string[] = []): readonly FieldError[] {
  return isAmong(existing, value) || (!isStrict() && parseIp(value)) ? [] : strictIp(field, value);
}

/** A valid address in its canonical spelling. */
export function canonicalIp(field: string, value: string): readonly FieldError[] {
  const errors = strictIp(field, value);
  return errors.length > 0 ? errors : ipFaults(value).map((text) => fieldInvalid(field, value, text));
}

function strictIp(field: string, value: string): readonly FieldError[] {
  const fault = ipFault(value);
  if (fault === undefined) return [];
  const error = fieldInvalid(field, value, fault);
  return [parseIp(value) === undefined ? error : ratcheted(error)];
}

/** Validates an address, which must be in its canonical spelling. */
export function ipFaults(value: string): readonly string[] {
  const fault = ipFault(value);
  if (fault !== undefined) return [fault];
  const text = canonicalText(value);
  return text === value ? [] : [`must be in canonical form (${JSON.stringify(text)})`];
}

function ipFault(value: string): string | undefined {
  const ip = parseIp(value);
  if (ip === undefined) return 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';
  if (ip.hasLeadingZeros) return 'must not have leading 0s';
  return ip.isMapped ? 'must not be an IPv4-mapped IPv6 address' : undefined;
}

/** Like `legacyIp`, for CIDRs. */
export function legacyCidr(field: string, value: string, existing: readonly string[] = []): readonly FieldError[] {
  return isAmong(existing, value) || (!isStrict() && parseCidr(value)) ? [] : strictCidr(field, value);
}

function strictCidr(field: string, value: string): readonly FieldError[] {
  const range = parseCidr(value);
  if (range === undefined)
    return [fieldInvalid(field, value, 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)')];
  if (range.hasLeadingZeros)
    return [ratcheted(fieldInvalid(field, value, 'must not have leading 0s in IP or prefix length'))];
  if (range.address.isMapped)
    return [ratcheted(fieldInvalid(field, value, 'must not have an IPv4-mapped IPv6 address'))];
  if (range.address.value !== range.first)
    return [ratcheted(fieldInvalid(field, value, 'must not have bits set beyond the prefix length'))];
  return [];
}

/** A valid CIDR in its canonical spelling. */
export function canonicalCidr(field: string, value: string): readonly FieldError[] {
  const errors = strictCidr(field, value);
  const range = parseCidr(value);
  if (errors.length > 0 || range === undefined || formatCidr(range) === value) return errors;
  return [fieldInvalid(field, value, `must be in canonical form (${JSON.stringify(formatCidr(range))})`)];
}

/**
 * An address with the length of its network, in its canonical spelling: `10.9.8.7/24`. Source: IsValidInterfaceAddress.
 */
export function interfaceAddress(field: string, value: string): readonly FieldError[] {
  const range = parseCidr(value);
  if (range === undefined)
    return [fieldInvalid(field, value, 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)')];
  const canonical = `${formatIp(range.family, range.address.value)}/${range.bits}`;
  return value === canonical
    ? []
    : [fieldInvalid(field, value, `must be in canonical form (${JSON.stringify(canonical)})`)];
}

const rangeOf = (cidr: string) => {
  const range = parseCidr(cidr);
  if (range === undefined) throw new TypeError(`${cidr} is no CIDR`);
  return range;
};
const LOOPBACK = [rangeOf('127.0.0.0/8'), rangeOf('::1/128')];
const LINK_LOCAL = [rangeOf('169.254.0.0/16'), rangeOf('fe80::/10')];
const LINK_LOCAL_MULTICAST = [rangeOf('224.0.0.0/24'), rangeOf('ff02::/16')];

/** Validates an endpoint address, which must not be loopback or link-local. Source: ValidateEndpointIP. */
export function endpointIp(field: string, value: string): readonly FieldError[] {
  const ip = parseIp(value);
  if (ip === undefined) return [fieldInvalid(field, value, 'must be a valid IP address')];
  const isIn = (ranges: typeof LOOPBACK): boolean => ranges.some((range) => contains(range, ip));
  const refuse = (why: string): readonly FieldError[] => [fieldInvalid(field, value, why)];
  if (ip.value === 0n) return refuse(`may not be unspecified (${value})`);
  if (isIn(LOOPBACK)) return refuse('may not be in the loopback range (127.0.0.0/8, ::1/128)');
  if (isIn(LINK_LOCAL)) return refuse('may not be in the link-local range (169.254.0.0/16, fe80::/10)');
  if (isIn(LINK_LOCAL_MULTICAST))
    return refuse('may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)');
  return [];
}

/** Returns the warnings for an address that is accepted but not in canonical form. */
export function ipWarnings(field: string, value: string): readonly string[] {
  const ip = parseIp(value);
  if (ip === undefined) return [];
  const text = formatIp(ip.family, ip.value);
  if (isNonStandard(ip)) return [`${field}: non-standard IP address "${value}" ${invalidText()}: use "${text}"`];
  if (ip.family === 'IPv4' || text === value) return [];
  return [`${field}: IPv6 address "${value}" should be in RFC 5952 canonical format ("${text}")`];
}

/** Like `ipWarnings`, for CIDRs. */
export function cidrWarnings(field: string, value: string): readonly string[] {
  const range = parseCidr(value);
  if (range === undefined) return [];
  const { address, family, first } = range;
  const text = formatCidr(range);
  const warnings: string[] = [];
  if (address.value !== first) {
    const single = `${formatIp(family, address.value)}/${family === 'IPv4' ? 32 : 128}`;
    warnings.push(`${field}: CIDR value "${value}" is ambiguous in this context (should be "${text}" or "${single}"?)`);
  }
  if (range.hasLeadingZeros || address.isMapped)
    warnings.push(`${field}: non-standard CIDR value "${value}" ${invalidText()}: use "${text}"`);
  if (warnings.length === 0 && family === 'IPv6' && text !== value)
    warnings.push(`${field}: IPv6 CIDR value "${value}" should be in RFC 5952 canonical format ("${text}")`);
  return warnings;
}

/** Returns undefined for a string that is not an address. */
export const familyOf = (value: string): IpFamily | undefined => parseIp(value)?.family;

const invalidText = (): string =>
  serves({ since: '1.36' }) ? 'is invalid' : 'will be considered invalid in a future Kubernetes release';

const isNonStandard = ({ hasLeadingZeros, isMapped }: IpAddress): boolean => hasLeadingZeros || isMapped;

function canonicalText(value: string): string {
  const ip = parseIp(value);
  return ip === undefined ? value : formatIp(ip.family, ip.value);
}

/** The additional error of kube-apiserver when it looks for two families in a list with a value that does not parse. */
export const dualStackFailure = (field: string, detail: string): FieldError => ({
  type: 'InternalError',
  field,
  message: `Internal error: ${detail}`,
});

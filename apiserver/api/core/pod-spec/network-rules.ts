import {
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  fieldTooLong,
  ratcheted,
} from '../../../errors.ts';
import { dns1123Subdomain } from '../../../scheme/names.ts';
import { legacyIp } from '../../meta/ip-rules.ts';
import type { HostAlias, PodSpec } from './pod-spec.ts';
import { type Errors, subdomain } from './text-rules.ts';
import { everyContainer } from './visit.ts';

/**
 * Validation of a Pod's names and network. Source: Kubernetes apis/core/validation validatePodDNSConfig and its
 * neighbours.
 */

const MAX_NAMESERVERS = 3;
const MAX_SEARCHES = 32;
const MAX_SEARCH_CHARACTERS = 2048;

export function validateDns({ dnsPolicy, dnsConfig }: PodSpec, field: string): Errors {
  const { nameservers = [], searches = [], options = [] } = dnsConfig ?? {};
  if (dnsPolicy === 'None') {
    if (dnsConfig === undefined) return [fieldRequired(field, 'must provide `dnsConfig` when `dnsPolicy` is None')];
    const why = 'must provide at least one DNS nameserver when `dnsPolicy` is None';
    if (nameservers.length === 0) return [fieldRequired(`${field}.nameservers`, why)];
  }
  const errors: FieldError[] = [];
  const atMost = (name: 'nameservers' | 'searches', found: number, most: number, what: string): void => {
    if (found > most)
      errors.push(fieldInvalid(`${field}.${name}`, dnsConfig?.[name], `must not have more than ${most} ${what}`));
  };
  atMost('nameservers', nameservers.length, MAX_NAMESERVERS, 'nameservers');
  for (const [i, ip] of nameservers.entries()) errors.push(...legacyIp(`${field}.nameservers[${i}]`, ip));
  atMost('searches', searches.length, MAX_SEARCHES, 'search paths');
  const what = 'characters (including spaces) in the search list';
  atMost('searches', searches.join(' ').length, MAX_SEARCH_CHARACTERS, what);
  for (const [i, search] of searches.entries())
    if (search !== '.') errors.push(...validateSearch(search.replace(/\.$/, ''), `${field}.searches[${i}]`));
  for (const [i, { name = '' }] of options.entries())
    if (name === '') errors.push(fieldRequired(`${field}.options[${i}]`, 'must not be empty'));
  return errors;
}

const SEARCH_LABEL = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const SEARCH_LABEL_RE = new RegExp(`^${SEARCH_LABEL}$`);
const SEARCH_TEXT =
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an alphanumeric character";

/** A subdomain whose labels may have underscores. */
function validateSearch(search: string, field: string): Errors {
  const tooLong = dns1123Subdomain(search).filter((why) => why.startsWith('must be no more'));
  const form = `${SEARCH_TEXT} (e.g. 'example.com', regex used for validation is '${SEARCH_LABEL}(\\.${SEARCH_LABEL})*')`;
  const isRight = search.split('.').every((part) => SEARCH_LABEL_RE.test(part));
  return [...tooLong, ...(isRight ? [] : [form])].map((why) => fieldInvalid(field, search, why));
}

export const validateHostAliases = (aliases: readonly HostAlias[], field: string): Errors =>
  aliases.flatMap(({ ip, hostnames = [] }, i) => [
    ...legacyIp(`${field}[${i}].ip`, ip),
    ...hostnames.flatMap((name, j) => subdomain(name, `${field}[${i}].hostnames[${j}]`)),
  ]);

/** With host networking, hostPort must equal containerPort. */
export function validateHostPorts(spec: PodSpec, field: string, isPod: boolean): Errors {
  if (!spec.hostNetwork) return [];
  const why = 'must match `containerPort` when `hostNetwork` is true';
  return (spec.containers ?? []).flatMap(({ ports = [] }, i) =>
    ports.flatMap(({ hostPort = 0, containerPort }, j) =>
      (isPod || hostPort !== 0) && hostPort !== containerPort
        ? [fieldInvalid(`${field}.containers[${i}].ports[${j}].hostPort`, hostPort, why)]
        : [],
    ),
  );
}

/** A Pod with its own user namespace cannot share any other namespace with the host. */
export function validateHostUsers(spec: PodSpec, field: string): Errors {
  if (spec.hostUsers !== false) return [];
  const why = 'when `hostUsers` is false';
  return [
    ...(spec.hostNetwork ? [fieldForbidden(`${field}.hostNetwork`, why)] : []),
    ...(spec.hostPID ? [fieldForbidden(`${field}.HostPID`, why)] : []),
    ...(spec.hostIPC ? [fieldForbidden(`${field}.HostIPC`, why)] : []),
    ...everyContainer(spec, field)
      .filter(({ container }) => (container.volumeDevices ?? []).length > 0)
      .map(({ field: place }) => fieldForbidden(`${place}.volumeDevices`, why)),
  ].map(ratcheted);
}

const MAX_HOSTNAME = 64;

export function validateHostnameOverride(spec: PodSpec, field: string): Errors {
  const { hostnameOverride: name, setHostnameAsFQDN, hostNetwork } = spec;
  if (name === undefined) return [];
  const refuse = (why: string): Errors => [fieldForbidden(field, `may not be specified when ${why} is true`)];
  return [
    ...(setHostnameAsFQDN ? refuse('setHostnameAsFQDN') : []),
    ...(hostNetwork ? refuse('hostNetwork') : []),
    ...(name.length > MAX_HOSTNAME ? [fieldTooLong(field, MAX_HOSTNAME)] : []),
    ...subdomain(name, field),
  ];
}

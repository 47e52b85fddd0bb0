import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { groupBy } from '../../scheme/lists.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { contains, parseCidr } from '../meta/ip.ts';
import { cidrWarnings, legacyCidr } from '../meta/ip-rules.ts';
import { selectorText, validateLabelSelector } from '../meta/label-selector.ts';
import { portNameFaults, portNumber } from '../meta/ports.ts';
import {
  type IPBlock,
  type NetworkPolicy,
  type NetworkPolicyPeer,
  type NetworkPolicyPort,
  networkPolicy,
} from './network-policy.ts';

/** NetworkPolicy. Source: Kubernetes networking/v1, registry/networking/networkpolicy. */
export const networkPolicies = defineKind(networkPolicy, {
  plural: 'networkpolicies',
  shortNames: ['netpol'],
  scope: 'Namespaced',
  variants: [[{ until: '1.35' }, { validatesTwice: true }]],
  olderVersions: { 'extensions/v1beta1': {} },
  undelete: { wave: 'prerequisites' },
  generationOf: ({ spec }) => spec,
  defaults: setPolicyDefaults,
  validate: (policy) => validatePolicy(policy, { cidrs: [], lenient: false }),
  // Values that an earlier version accepted may stay.
  validateUpdate: (next, old) =>
    validatePolicy(next, {
      cidrs: peersOf(old).flatMap(({ ipBlock }) => (ipBlock ? [ipBlock.cidr ?? '', ...(ipBlock.except ?? [])] : [])),
      lenient: validateLabelSelector(old.spec.podSelector, '').length > 0,
    }),
  warnings: (policy) =>
    placesOf(policy).flatMap(({ peer, field }) => {
      const { cidr = '', except = [] } = peer.ipBlock ?? {};
      const at = `${field}.ipBlock`;
      return [
        ...cidrWarnings(`${at}.cidr`, cidr),
        ...except.flatMap((part, i) => [...cidrWarnings(`${at}.except[${i}]`, part)]),
      ];
    }),
  columns: [
    nameColumn,
    column(
      'Pod-Selector',
      'Label selector for the Pods that the policy applies to.',
      ({ spec }) => selectorText(spec.podSelector) || '<none>',
    ),
    ageColumn,
  ],
});

function setPolicyDefaults({ spec }: NetworkPolicy): void {
  for (const { ports } of [...(spec.ingress ?? []), ...(spec.egress ?? [])])
    for (const port of ports ?? []) port.protocol ??= 'TCP';
  if ((spec.policyTypes ?? []).length === 0)
    spec.policyTypes = (spec.egress ?? []).length > 0 ? ['Ingress', 'Egress'] : ['Ingress'];
}

interface Place {
  readonly peer: NetworkPolicyPeer;
  readonly field: string;
}

const placesOf = ({ spec }: NetworkPolicy): readonly Place[] => [
  ...(spec.ingress ?? []).flatMap(({ from = [] }, i) =>
    from.map((peer, at) => ({ peer, field: `spec.ingress[${i}].from[${at}]` })),
  ),
  ...(spec.egress ?? []).flatMap(({ to = [] }, i) =>
    to.map((peer, at) => ({ peer, field: `spec.egress[${i}].to[${at}]` })),
  ),
];

const peersOf = (policy: NetworkPolicy): readonly NetworkPolicyPeer[] => placesOf(policy).map(({ peer }) => peer);

interface Existing {
  readonly cidrs: readonly string[];
  readonly lenient: boolean;
}

function validatePolicy(policy: NetworkPolicy, existing: Existing): readonly FieldError[] {
  const { podSelector, ingress = [], egress = [], policyTypes = [] } = policy.spec;
  const errors = [...validateLabelSelector(podSelector, 'spec.podSelector', { lenient: existing.lenient })];
  const placesByRule = groupBy(placesOf(policy), ({ field }) => field.slice(0, field.indexOf(']') + 1));
  for (const [side, rules] of [['ingress', ingress] as const, ['egress', egress] as const]) {
    for (const [i, { ports = [] }] of rules.entries()) {
      const field = `spec.${side}[${i}]`;
      for (const [at, port] of ports.entries()) errors.push(...validatePort(port, `${field}.ports[${at}]`));
      for (const place of placesByRule.get(field) ?? []) errors.push(...validatePeer(place, existing));
    }
  }
  if (policyTypes.length > 2)
    return [...errors, fieldInvalid('spec.policyTypes', policyTypes, 'may not specify more than two policyTypes')];
  for (const [i, type] of policyTypes.entries())
    if (type !== 'Ingress' && type !== 'Egress')
      errors.push(fieldNotSupported(`spec.policyTypes[${i}]`, type, ['Ingress', 'Egress']));
  return errors;
}

const PROTOCOLS = ['TCP', 'UDP', 'SCTP'] as const;

function validatePort({ protocol, port, endPort }: NetworkPolicyPort, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const end = `${field}.endPort`;
  if (protocol !== undefined && !PROTOCOLS.some((known) => known === protocol))
    errors.push(fieldNotSupported(`${field}.protocol`, protocol, PROTOCOLS));
  if (port === undefined) {
    if (endPort !== undefined)
      errors.push(fieldInvalid(end, endPort, 'may not be specified when `port` is not specified'));
  } else if (typeof port === 'string') {
    if (endPort !== undefined)
      errors.push(fieldInvalid(end, endPort, 'may not be specified when `port` is non-numeric'));
    errors.push(...portNameFaults(port).map((text) => fieldInvalid(`${field}.port`, port, text)));
  } else {
    errors.push(...portNumber(port, `${field}.port`));
    if (endPort === undefined) return errors;
    if (endPort < port)
      errors.push(
        fieldInvalid(end, serves({ since: '1.37' }) ? endPort : port, 'must be greater than or equal to `port`'),
      );
    errors.push(...portNumber(endPort, end));
  }
  return errors;
}

function validatePeer({ peer, field }: Place, existing: Existing): readonly FieldError[] {
  const { podSelector, namespaceSelector, ipBlock } = peer;
  const options = { lenient: existing.lenient };
  const errors: FieldError[] = [];
  if (podSelector !== undefined) errors.push(...validateLabelSelector(podSelector, `${field}.podSelector`, options));
  if (namespaceSelector !== undefined)
    errors.push(...validateLabelSelector(namespaceSelector, `${field}.namespaceSelector`, options));
  if (ipBlock !== undefined) errors.push(...validateBlock(ipBlock, `${field}.ipBlock`, existing.cidrs));
  const selectors = [podSelector, namespaceSelector].filter((selector) => selector !== undefined).length;
  if (selectors === 0 && ipBlock === undefined) errors.push(fieldRequired(field, 'must specify a peer'));
  if (selectors > 0 && ipBlock !== undefined)
    errors.push(fieldForbidden(field, 'may not specify both ipBlock and another peer'));
  return errors;
}

function validateBlock(
  { cidr = '', except = [] }: IPBlock,
  field: string,
  existing: readonly string[],
): readonly FieldError[] {
  if (cidr === '') return [fieldRequired(`${field}.cidr`, '')];
  const errors = [...legacyCidr(`${field}.cidr`, cidr, existing)];
  const block = parseCidr(cidr);
  if (block === undefined) return errors;
  for (const [i, part] of except.entries()) {
    const at = `${field}.except[${i}]`;
    errors.push(...legacyCidr(at, part, existing));
    const range = parseCidr(part);
    if (range === undefined) continue;
    const isInside = contains(block, { family: range.family, value: range.first }) && range.bits > block.bits;
    if (!isInside) errors.push(fieldInvalid(at, part, 'must be a strict subset of `cidr`'));
  }
  return errors;
}

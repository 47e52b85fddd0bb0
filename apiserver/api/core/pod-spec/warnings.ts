import { repeats } from '../../../scheme/lists.ts';
import type { ObjectMeta } from '../../../scheme/meta-v1.ts';
import { labelValue } from '../../../scheme/names.ts';
import { ipWarnings } from '../../meta/ip-rules.ts';
import { deprecatedNodeLabel } from '../node-labels.ts';
import { quantityOf } from '../resource-names.ts';
import type { NodeSelectorTerm } from '../selectors.ts';
import { claimWarnings } from '../volume-claim-rules.ts';
import type { Container } from './containers.ts';
import { overlapWarnings } from './path-warnings.ts';
import type { PodSpec, PodTemplateSpec } from './pod-spec.ts';
import { portNameWarnings, portWarnings } from './port-warnings.ts';
import type { PodAffinity } from './scheduling.ts';
import { everyContainer } from './visit.ts';
import type { Volume } from './volumes.ts';

/** The warnings that the client gets for a template. Source: Kubernetes api/pod/warnings.go. */
export const podTemplateWarnings = (
  { metadata, spec }: PodTemplateSpec,
  _old: PodTemplateSpec | undefined,
  field: string,
): readonly string[] => podWarnings(metadata, spec, `${field}.`);

/** Returns the warnings for a Pod or a template. `prefix`: the path before `spec` and `metadata`. */
export function podWarnings(metadata: ObjectMeta, spec: PodSpec, prefix: string): readonly string[] {
  const at = `${prefix}spec`;
  const grace = spec.terminationGracePeriodSeconds ?? 0;
  return [
    ...placementWarnings(spec, at),
    ...annotationWarnings(metadata, `${prefix}metadata`),
    ...(spec.volumes ?? []).flatMap((volume, i) => volumeWarnings(volume, `${at}.volumes[${i}]`)),
    ...overlapWarnings(spec.volumes ?? []),
    ...repeated(spec.hostAliases ?? [], 'ip', `${at}.hostAliases`),
    ...repeated(spec.imagePullSecrets ?? [], 'name', `${at}.imagePullSecrets`),
    ...(spec.imagePullSecrets ?? []).flatMap(({ name }, i) =>
      name ? [] : [`${at}.imagePullSecrets[${i}].name: invalid empty name ""`],
    ),
    ...fractionWarnings(spec.overhead, `${at}.overhead`),
    ...seccompWarnings(metadata, spec, `${prefix}metadata`),
    ...everyContainer(spec, at).flatMap(({ container, field }) => [
      ...fractionWarnings(container.resources.limits, `${field}.resources.limits`),
      ...fractionWarnings(container.resources.requests, `${field}.resources.requests`),
      ...hiddenVariables(container, field),
    ]),
    ...portWarnings(spec, at),
    ...portNameWarnings(spec, at),
    ...(grace < 0
      ? [`${at}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`]
      : []),
    ...affinityWarnings(spec.affinity?.podAffinity, `${at}.affinity.podAffinity`),
    ...affinityWarnings(spec.affinity?.podAntiAffinity, `${at}.affinity.podAntiAffinity`),
    ...(spec.dnsConfig?.nameservers ?? []).flatMap((ip, i) => ipWarnings(`${at}.dnsConfig.nameservers[${i}]`, ip)),
    ...(spec.hostAliases ?? []).flatMap(({ ip }, i) => ipWarnings(`${at}.hostAliases[${i}].ip`, ip)),
  ];
}

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';
const MATCHES_NONE = 'a null labelSelector results in matching no pod';

function placementWarnings(
  { nodeSelector, affinity, topologySpreadConstraints = [] }: PodSpec,
  field: string,
): string[] {
  const place = `${field}.affinity.nodeAffinity`;
  const nodes = affinity?.nodeAffinity;
  return [
    ...Object.keys(nodeSelector ?? {}).flatMap((key) => {
      const why = deprecatedNodeLabel(key);
      return why === undefined ? [] : [`${field}.nodeSelector[${key}]: ${why}`];
    }),
    ...(nodes?.[REQUIRED]?.nodeSelectorTerms ?? []).flatMap((term, i) =>
      termWarnings(term, `${place}.${REQUIRED}.nodeSelectorTerms[${i}]`),
    ),
    ...(nodes?.[PREFERRED] ?? []).flatMap(({ preference }, i) => {
      const at = `${place}.${PREFERRED}[${i}].preference`;
      return [...termWarnings(preference, at), ...valueWarnings(preference, at)];
    }),
    ...topologySpreadConstraints.flatMap(({ topologyKey, labelSelector }, i) => {
      const at = `${field}.topologySpreadConstraints[${i}]`;
      const why = deprecatedNodeLabel(topologyKey);
      return [
        ...(why === undefined ? [] : [`${at}.topologyKey: ${topologyKey} is ${why}`]),
        ...(labelSelector === undefined ? [`${at}.labelSelector: ${MATCHES_NONE}`] : []),
      ];
    }),
  ];
}

/** Only required terms are rejected for values that no label can have. */
const valueWarnings = ({ matchExpressions = [] }: NodeSelectorTerm, field: string): readonly string[] =>
  matchExpressions.flatMap(({ values = [] }, i) =>
    values.flatMap((value, j) =>
      labelValue(value).map((why) => `${field}.matchExpressions[${i}].values[${j}]: ${value} is invalid, ${why}`),
    ),
  );

const termWarnings = ({ matchExpressions = [] }: NodeSelectorTerm, field: string): readonly string[] =>
  matchExpressions.flatMap(({ key }, i) => {
    const why = deprecatedNodeLabel(key);
    return why === undefined ? [] : [`${field}.matchExpressions[${i}].key: ${key} is ${why}`];
  });

const affinityWarnings = (affinity: PodAffinity | undefined, field: string): readonly string[] => [
  ...(affinity?.[REQUIRED] ?? []).flatMap(({ labelSelector }, i) =>
    labelSelector === undefined ? [`${field}.${REQUIRED}[${i}].labelSelector: ${MATCHES_NONE}`] : [],
  ),
  ...(affinity?.[PREFERRED] ?? []).flatMap(({ podAffinityTerm }, i) =>
    podAffinityTerm.labelSelector === undefined
      ? [`${field}.${PREFERRED}[${i}].podAffinityTerm.labelSelector: ${MATCHES_NONE}`]
      : [],
  ),
];

const OLD_ANNOTATIONS: Readonly<Record<string, string>> = {
  'scheduler.alpha.kubernetes.io/critical-pod': 'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
};

const annotationWarnings = ({ annotations = {} }: ObjectMeta, field: string): readonly string[] =>
  Object.entries(OLD_ANNOTATIONS)
    .filter(([key]) => Object.hasOwn(annotations, key))
    .map(([key, why]) => `${field}.annotations[${key}]: ${why}`);

/** Warns of annotations that have no effect without the field that replaced them. */
function seccompWarnings({ annotations = {} }: ObjectMeta, spec: PodSpec, field: string): readonly string[] {
  const keys = [
    ...(spec.securityContext?.seccompProfile === undefined ? ['seccomp.security.alpha.kubernetes.io/pod'] : []),
    ...everyContainer(spec, '')
      .filter(({ container }) => container.securityContext?.seccompProfile === undefined)
      .map(({ container }) => `container.seccomp.security.alpha.kubernetes.io/${container.name}`),
  ];
  return keys
    .filter((key) => Object.hasOwn(annotations, key))
    .map((key) => `${field}.annotations[${key}]: non-functional in v1.27+; use the "seccompProfile" field instead`);
}

/** Volume types that Kubernetes no longer supports. */
const OLD_VOLUMES = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
} as const satisfies Partial<Record<keyof Volume, string>>;

function volumeWarnings(volume: Volume, field: string): readonly string[] {
  const claim = volume.ephemeral?.volumeClaimTemplate?.spec;
  return [
    ...(Object.keys(OLD_VOLUMES) as (keyof typeof OLD_VOLUMES)[])
      .filter((name) => volume[name] !== undefined)
      .map((name) => `${field}.${name === 'storageos' ? 'storageOS' : name}: ${OLD_VOLUMES[name]}`),
    ...(claim === undefined ? [] : claimWarnings(claim, `${field}.ephemeral.volumeClaimTemplate.spec`)),
  ];
}

function repeated<K extends string>(
  items: readonly { readonly [name in K]?: string | undefined }[],
  key: K,
  field: string,
): readonly string[] {
  const isRepeated = repeats(items.map((item) => item[key]));
  return items.flatMap((item, i) =>
    isRepeated[i] ? [`${field}[${i}].${key}: duplicate ${key} ${JSON.stringify(item[key] ?? '')}`] : [],
  );
}

const BYTES = ['memory', 'ephemeral-storage'];

const fractionWarnings = (amounts: { readonly [name: string]: string } | undefined, field: string): readonly string[] =>
  BYTES.flatMap((name) => {
    const amount = amounts?.[name];
    const isWhole = quantityOf(amount).nanos % 1_000_000_000n === 0n;
    return isWhole ? [] : [`${field}[${name}]: fractional byte value "${amount}" is invalid, must be an integer`];
  });

/** A variable may refer to its earlier value. One that merely hides it is lost in an apply. */
function hiddenVariables({ env = [] }: Container, field: string): readonly string[] {
  const isRepeated = repeats(env.map(({ name }) => name));
  return env.flatMap(({ name, value = '', valueFrom }, i) => {
    const reference = `$(${name})`;
    const buildsUpon = valueFrom === undefined && value !== reference && value.includes(reference);
    return isRepeated[i] && !buildsUpon
      ? [`${field}.env[${i}]: hides previous definition of "${name}", which may be dropped when using apply`]
      : [];
  });
}

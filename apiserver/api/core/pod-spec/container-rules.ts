import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotFound,
  fieldNotSupported,
  fieldRequired,
  ratcheted,
} from '../../../errors.ts';
import { emptyAt } from '../../../scheme/empty-lists.ts';
import { portNameFaults, portNumber, protocol } from '../../meta/ports.ts';
import { requiredText } from '../volume-source-rules.ts';
import type { Container, ContainerPort, EphemeralContainer } from './containers.ts';
import { validateEnv, validateEnvFrom } from './env-rules.ts';
import { type Volumes, validateDevices, validateMounts } from './mount-rules.ts';
import type { PodSpec } from './pod-spec.ts';
import { validateLifecycle, validateProbes } from './probe-rules.ts';
import { validateResources } from './resource-rules.ts';
import { validateResizePolicy, validateRestartRules } from './restart-rules.ts';
import { validateSecurityContext } from './security-rules.ts';
import { type Errors, label } from './text-rules.ts';
import { isSidecar } from './visit.ts';

/** The parts of a Pod that its containers refer to. */
export interface Surroundings {
  readonly spec: PodSpec;
  readonly volumes: Volumes;
  /** Names of the resource claims. */
  readonly claims: readonly string[];
}

/**
 * Validation of containers. Source: Kubernetes apis/core/validation validateContainers, validateInitContainers,
 * validateEphemeralContainers.
 */
export function validateContainers(pod: Surroundings, field: string): Errors {
  const { containers, terminationGracePeriodSeconds: grace } = pod.spec;
  if ((containers ?? []).length === 0) return [fieldRequired(field, '')];
  const names = new Set<string>();
  const errors = (containers ?? []).flatMap((container, i) => {
    const place = `${field}[${i}]`;
    const { name, lifecycle } = container;
    const isRepeated = names.has(name);
    names.add(name);
    return [
      ...validateContainer(container, pod, place),
      ...(isRepeated ? [fieldDuplicate(`${place}.name`, name)] : []),
      ...(lifecycle === undefined ? [] : validateLifecycle(lifecycle, pod.spec, `${place}.lifecycle`)),
      ...validateProbes(container, grace, place),
      ...validateRestartRules(container, place),
    ];
  });
  return [...errors, ...repeatedHostPorts(containers ?? [], field)];
}

export function validateInitContainers(pod: Surroundings, field: string): Errors {
  const names = new Set((pod.spec.containers ?? []).map(({ name }) => name));
  return (pod.spec.initContainers ?? []).flatMap((container, i) => {
    const place = `${field}[${i}]`;
    const { name } = container;
    const isRepeated = names.has(name);
    if (name !== '') names.add(name);
    return [
      ...validateContainer(container, pod, place),
      // The restart rules of an init container without a policy are not validated.
      ...validateRestartRules(container, place).slice(0, container.restartPolicy === undefined ? 1 : undefined),
      ...(isRepeated ? [fieldDuplicate(`${place}.name`, name)] : []),
      ...repeatedHostPorts([container], field),
      ...(isSidecar(container) ? validateSidecar(container, pod, place) : validateRunOnce(container, place)),
    ];
  });
}

const validateSidecar = (container: Container, { spec }: Surroundings, field: string): Errors => {
  const { terminationGracePeriodSeconds: grace } = spec;
  const { lifecycle } = container;
  return [
    ...(lifecycle === undefined ? [] : validateLifecycle(lifecycle, spec, `${field}.lifecycle`)),
    ...validateProbes(container, grace, field),
  ];
};

/** A container that runs to completion cannot have probes. */
function validateRunOnce(container: Container, field: string): Errors {
  const parts = ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const;
  const why = 'may not be set for init containers without restartPolicy=Always';
  const restart = "must not be set to 'RestartContainer' for non-sidecar initContainers";
  return [
    ...parts.filter((part) => container[part] !== undefined).map((part) => fieldForbidden(`${field}.${part}`, why)),
    ...(container.resizePolicy ?? []).flatMap(({ restartPolicy }, i) =>
      restartPolicy === 'RestartContainer'
        ? [ratcheted(fieldInvalid(`${field}.resizePolicy[${i}].restartPolicy`, restartPolicy, restart))]
        : [],
    ),
  ];
}

/** The container fields that an ephemeral container must not set. */
const NOT_EPHEMERAL = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
] as const;

export function validateEphemeralContainers(pod: Surroundings, field: string): Errors {
  const { containers, initContainers = [], ephemeralContainers = [] } = pod.spec;
  const others = new Set([...(containers ?? []), ...initContainers].map(({ name }) => name));
  const names = new Set(others);
  return ephemeralContainers.flatMap((container, i) => {
    const place = `${field}[${i}]`;
    const { name, targetContainerName = '' } = container;
    const isRepeated = names.has(name);
    names.add(name);
    return [
      ...validateContainer(container as Container, pod, place),
      ...validateImageText(container, place),
      ...(isRepeated ? [fieldDuplicate(`${place}.name`, name)] : []),
      ...(targetContainerName !== '' && !others.has(targetContainerName)
        ? [fieldNotFound(`${place}.targetContainerName`, targetContainerName)]
        : []),
      ...forbiddenParts(container, place),
    ];
  });
}

function forbiddenParts(container: EphemeralContainer, field: string): Errors {
  const why = 'cannot be set for an Ephemeral Container';
  const isSet = (part: (typeof NOT_EPHEMERAL)[number]): boolean => {
    const value = container[part];
    if (part !== 'resources') return (value ?? emptyAt(container, part)) !== undefined;
    return (['limits', 'requests', 'claims'] as const).some(
      (name) => container.resources[name] ?? emptyAt(container.resources, name),
    );
  };
  const mounts = (container.volumeMounts ?? []).flatMap(({ subPath, subPathExpr }, i) => [
    ...(subPath ? [`volumeMounts[${i}].subPath`] : []),
    ...(subPathExpr ? [`volumeMounts[${i}].subPathExpr`] : []),
  ]);
  return [...NOT_EPHEMERAL.filter(isSet), ...mounts].map((part) => fieldForbidden(`${field}.${part}`, why));
}

/** Applies only to Pods: templates were exempt when the rule was introduced. */
export const validateImageText = ({ image = '' }: Pick<Container, 'image'>, field: string): Errors =>
  image.trim() === image ? [] : [fieldInvalid(`${field}.image`, image, 'must not have leading or trailing whitespace')];

const MESSAGE_POLICIES = ['File', 'FallbackToLogsOnError'];

function validateContainer(container: Container, { spec, volumes, claims }: Surroundings, field: string): Errors {
  const { name, image, terminationMessagePolicy: policy = '', securityContext, resources } = container;
  return [
    ...(name === '' ? [fieldRequired(`${field}.name`, '')] : label(name, `${field}.name`)),
    ...requiredText(image, `${field}.image`),
    ...oneOf(policy, MESSAGE_POLICIES, `${field}.terminationMessagePolicy`),
    ...validatePorts(container.ports ?? [], `${field}.ports`),
    ...validateEnv(container.env ?? [], `${field}.env`),
    ...validateEnvFrom(container.envFrom ?? [], `${field}.envFrom`),
    ...validateMounts(container, volumes, field),
    ...validateDevices(container, volumes, field),
    ...validatePullPolicy(container.imagePullPolicy, `${field}.imagePullPolicy`),
    ...validateResources(resources, claims, `${field}.resources`),
    ...validateResizePolicy(container.resizePolicy ?? [], spec.restartPolicy, `${field}.resizePolicy`),
    ...(securityContext === undefined
      ? []
      : validateSecurityContext(securityContext, `${field}.securityContext`, spec.hostUsers ?? true)),
  ];
}

/** Validates that a value is one of the known ones. A missing value is a different error. */
export const oneOf = (value: string | undefined, known: readonly string[], field: string): Errors => {
  if (value === undefined || value === '') return [fieldRequired(field, '')];
  return known.includes(value) ? [] : [fieldNotSupported(field, value, known)];
};

export const validatePullPolicy = (policy: string | undefined, field: string): Errors =>
  oneOf(policy, ['Always', 'IfNotPresent', 'Never'], field);

function validatePorts(ports: readonly ContainerPort[], field: string): Errors {
  const names = new Set<string>();
  return ports.flatMap(({ name = '', containerPort, hostPort, protocol: of }, i) => {
    const place = `${field}[${i}]`;
    const errors: FieldError[] = [];
    const faults = name === '' ? [] : portNameFaults(name);
    for (const why of faults) errors.push(fieldInvalid(`${place}.name`, name, why));
    if (names.has(name)) errors.push(fieldDuplicate(`${place}.name`, name));
    else if (name !== '' && faults.length === 0) names.add(name);
    return [
      ...errors,
      ...(containerPort === 0
        ? [fieldRequired(`${place}.containerPort`, '')]
        : portNumber(containerPort, `${place}.containerPort`)),
      ...(hostPort ? portNumber(hostPort, `${place}.hostPort`) : []),
      ...protocol(of, `${place}.protocol`),
    ];
  });
}

function repeatedHostPorts(containers: readonly Container[], field: string): Errors {
  const seen = new Set<string>();
  return containers.flatMap(({ ports = [] }, i) =>
    ports.flatMap(({ hostPort, hostIP = '', protocol: of = '' }, j) => {
      const key = `${of}/${hostIP}/${hostPort}`;
      if (!hostPort) return [];
      if (seen.has(key)) return [fieldDuplicate(`${field}[${i}].ports[${j}].hostPort`, key)];
      seen.add(key);
      return [];
    }),
  );
}

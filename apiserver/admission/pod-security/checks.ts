import type { Container } from '../../api/core/pod-spec/containers.ts';
import type { PodSpec } from '../../api/core/pod-spec/pod-spec.ts';
import type { Probe } from '../../api/core/pod-spec/probes.ts';
import type { PodSecurityContext, SecurityContext } from '../../api/core/pod-spec/security-context.ts';
import type { ObjectMeta } from '../../scheme/meta-v1.ts';
import { containersOf } from '../object-of.ts';

/** A rule that a Pod or Pod template violates, with a short name and details. */
export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

/** Returns undefined if there is no violation. */
export type Check = (metadata: ObjectMeta, spec: PodSpec) => Violation | undefined;

/** The checks of the Pod Security Standards. Source: pod-security-admission/policy. */

export const quoted = (names: readonly string[]): string => names.map((name) => `"${name}"`).join(', ');
const plural = (word: string, count: number): string => (count === 1 ? word : `${word}s`);
const named = (word: string, names: readonly string[]): string => `${plural(word, names.length)} ${quoted(names)}`;
const unique = (values: readonly string[]): readonly string[] => [...new Set(values)].sort();

const allContainers = (spec: PodSpec): readonly Container[] => containersOf(spec).map(([container]) => container);
const containersThat = (spec: PodSpec, isBad: (container: Container) => boolean): readonly string[] =>
  allContainers(spec)
    .filter(isBad)
    .map(({ name }) => name);

/**
 * Describes the Pod and containers with forbidden settings, as in `pod and container "a"`. Returns undefined if there
 * are none.
 */
function settersOf(
  spec: PodSpec,
  isBad: (context: PodSecurityContext | SecurityContext) => boolean,
): string | undefined {
  const containers = containersThat(spec, ({ securityContext: own }) => own !== undefined && isBad(own));
  const setters = [
    ...(spec.securityContext !== undefined && isBad(spec.securityContext) ? ['pod'] : []),
    ...(containers.length > 0 ? [named('container', containers)] : []),
  ];
  return setters.length === 0 ? undefined : setters.join(' and ');
}

const contextsOf = (spec: PodSpec): readonly (PodSecurityContext | SecurityContext)[] =>
  [spec.securityContext, ...allContainers(spec).map(({ securityContext }) => securityContext)].flatMap(
    (context) => context ?? [],
  );

export const privileged: Check = (_, spec) => {
  const bad = containersThat(spec, ({ securityContext }) => securityContext?.privileged === true);
  if (bad.length === 0) return undefined;
  return { reason: 'privileged', detail: `${named('container', bad)} must not set securityContext.privileged=true` };
};

export const hostNamespaces: Check = (_, spec) => {
  const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((name) => spec[name] === true);
  if (shared.length === 0) return undefined;
  return { reason: 'host namespaces', detail: shared.map((name) => `${name}=true`).join(', ') };
};

export const hostPathVolumes: Check = (_, spec) => {
  const volumes = (spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name);
  return volumes.length === 0 ? undefined : { reason: 'hostPath volumes', detail: named('volume', volumes) };
};

export const hostPorts: Check = (_, spec) => {
  const portsOf = ({ ports = [] }: Container): readonly string[] =>
    ports.flatMap(({ hostPort }) => (hostPort ? [String(hostPort)] : []));
  const bad = containersThat(spec, (container) => portsOf(container).length > 0);
  const ports = unique(allContainers(spec).flatMap(portsOf));
  if (bad.length === 0) return undefined;
  const use = bad.length === 1 ? 'uses' : 'use';
  return {
    reason: 'hostPort',
    detail: `${named('container', bad)} ${use} ${plural('hostPort', ports.length)} ${ports.join(', ')}`,
  };
};

export const hostProbes: Check = (_, spec) => {
  type Handler = Pick<Probe, 'httpGet' | 'tcpSocket'>;
  const hostsOf = (container: Container): readonly string[] => {
    const { livenessProbe, readinessProbe, startupProbe, lifecycle } = container;
    const handlers: readonly (Handler | undefined)[] = [
      ...[livenessProbe, readinessProbe, startupProbe],
      ...[lifecycle?.postStart, lifecycle?.preStop],
    ];
    return handlers.flatMap((one) => [one?.httpGet?.host, one?.tcpSocket?.host].flatMap((host) => host || []));
  };
  const bad = unique(containersThat(spec, (container) => hostsOf(container).length > 0));
  if (bad.length === 0) return undefined;
  const use = bad.length === 1 ? 'uses' : 'use';
  const hosts = unique(allContainers(spec).flatMap(hostsOf));
  const detail = `${named('container', bad)} ${use} ${named('probe or lifecycle host', hosts)}`;
  return { reason: 'probe or lifecycle host', detail };
};

const DEFAULT_CAPABILITIES = [
  ...['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP'],
  ...['SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'],
];

/** Returns the capabilities that a container adds beyond the allowed ones. */
const addedBeyond =
  (allowed: readonly string[]) =>
  ({ securityContext }: Container): readonly string[] =>
    (securityContext?.capabilities?.add ?? []).filter((capability) => !allowed.includes(capability));

function forbiddenCapabilities(spec: PodSpec, allowed: readonly string[]): string | undefined {
  const added = addedBeyond(allowed);
  const bad = containersThat(spec, (container) => added(container).length > 0);
  if (bad.length === 0) return undefined;
  const capabilities = quoted(unique(allContainers(spec).flatMap(added)));
  return `${named('container', bad)} must not include ${capabilities} in securityContext.capabilities.add`;
}

export const defaultCapabilities: Check = (_, spec) => {
  const detail = forbiddenCapabilities(spec, DEFAULT_CAPABILITIES);
  return detail === undefined ? undefined : { reason: 'non-default capabilities', detail };
};

export const noCapabilities: Check = (_, spec) => {
  const bad = containersThat(spec, (one) => !(one.securityContext?.capabilities?.drop ?? []).includes('ALL'));
  const details = [
    ...(bad.length === 0 ? [] : [`${named('container', bad)} must set securityContext.capabilities.drop=["ALL"]`]),
    ...[forbiddenCapabilities(spec, ['NET_BIND_SERVICE'])].flatMap((detail) => detail ?? []),
  ];
  return details.length === 0 ? undefined : { reason: 'unrestricted capabilities', detail: details.join('; ') };
};

const isGivenProfile = (type: string): boolean => type === 'RuntimeDefault' || type === 'Localhost';

const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';

export const appArmor: Check = ({ annotations = {} }, spec) => {
  const typeOf = ({ appArmorProfile }: PodSecurityContext | SecurityContext): string | undefined =>
    appArmorProfile?.type;
  const isBad = (context: PodSecurityContext | SecurityContext): boolean =>
    !isGivenProfile(typeOf(context) ?? 'Localhost');
  const notes = Object.entries(annotations)
    .filter(([key, value]) => key.startsWith(APP_ARMOR) && !/^(?:$|runtime\/default$|localhost\/)/.test(value))
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .sort();
  const setters = [settersOf(spec, isBad), notes.length > 0 ? plural('annotation', notes.length) : undefined];
  const known = setters.flatMap((setter) => setter ?? []);
  if (known.length === 0) return undefined;
  const values = [
    ...unique(
      contextsOf(spec)
        .filter(isBad)
        .map((context) => typeOf(context) ?? ''),
    ),
    ...notes,
  ];
  return {
    reason: plural('forbidden AppArmor profile', values.length),
    detail: `${known.join(' and ')} must not set AppArmor profile type to ${quoted(values)}`,
  };
};

export const selinux =
  (types: readonly string[]): Check =>
  (_, spec) => {
    const isOther = (type = ''): boolean => type !== '' && !types.includes(type);
    const isBad = ({ seLinuxOptions: own }: PodSecurityContext | SecurityContext): boolean =>
      own !== undefined && (isOther(own.type) || Boolean(own.user) || Boolean(own.role));
    const setters = settersOf(spec, isBad);
    if (setters === undefined) return undefined;
    const options = contextsOf(spec).flatMap(({ seLinuxOptions }) => seLinuxOptions ?? []);
    const others = unique(options.flatMap(({ type = '' }) => (isOther(type) ? [type] : [])));
    const wrong = [
      ...(others.length > 0 ? [named('type', others)] : []),
      ...(options.some(({ user }) => user) ? ['user may not be set'] : []),
      ...(options.some(({ role }) => role) ? ['role may not be set'] : []),
    ];
    const detail = `${setters} set forbidden securityContext.seLinuxOptions: ${wrong.join('; ')}`;
    return { reason: 'seLinuxOptions', detail };
  };

export const procMount: Check = (_, spec) => {
  const mountOf = ({ securityContext }: Container): string => securityContext?.procMount ?? 'Default';
  const bad = containersThat(spec, (container) => mountOf(container) !== 'Default');
  if (bad.length === 0) return undefined;
  const mounts = unique(allContainers(spec).map(mountOf)).filter((mount) => mount !== 'Default');
  const detail = `${named('container', bad)} must not set securityContext.procMount to ${quoted(mounts)}`;
  return { reason: 'procMount', detail };
};

const SECCOMP_POD = 'seccomp.security.alpha.kubernetes.io/pod';
const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';

/** Before 1.19, the seccomp profile was set by annotations. */
export const seccompAnnotations: Check = ({ annotations = {} }, spec) => {
  const keys = [SECCOMP_POD, ...allContainers(spec).map(({ name }) => SECCOMP_CONTAINER + name)];
  const bad = unique(
    keys.flatMap((key) => {
      const value = annotations[key];
      const isGood = value === undefined || /^(?:runtime\/default$|docker\/default$|localhost\/)/.test(value);
      return isGood ? [] : [`${key}=${JSON.stringify(value)}`];
    }),
  );
  if (bad.length === 0) return undefined;
  return { reason: 'seccompProfile', detail: `forbidden ${plural('annotation', bad.length)} ${bad.join(', ')}` };
};

export const seccomp: Check = (_, spec) => {
  const typeOf = ({ seccompProfile }: PodSecurityContext | SecurityContext): string | undefined => seccompProfile?.type;
  const isBad = (context: PodSecurityContext | SecurityContext): boolean =>
    !isGivenProfile(typeOf(context) ?? 'Localhost');
  const setters = settersOf(spec, isBad);
  if (setters === undefined) return undefined;
  const types = unique(
    contextsOf(spec)
      .filter(isBad)
      .map((context) => typeOf(context) ?? ''),
  );
  return {
    reason: 'seccompProfile',
    detail: `${setters} must not set securityContext.seccompProfile.type to ${quoted(types)}`,
  };
};

/** Containers without a profile inherit the Pod's. */
export const seccompRequired: Check = (metadata, spec) => {
  const wrong = seccomp(metadata, spec);
  if (wrong !== undefined || spec.securityContext?.seccompProfile !== undefined) return wrong;
  const silent = containersThat(spec, ({ securityContext }) => securityContext?.seccompProfile === undefined);
  if (silent.length === 0) return undefined;
  return {
    reason: 'seccompProfile',
    detail: `pod or ${named('container', silent)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`,
  };
};

export const sysctls =
  (allowed: readonly string[]): Check =>
  (_, spec) => {
    const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => name);
    const bad = names.filter((name) => !allowed.includes(name));
    return bad.length === 0 ? undefined : { reason: 'forbidden sysctls', detail: bad.join(', ') };
  };

export const windowsHostProcess: Check = (_, spec) => {
  const setters = settersOf(spec, ({ windowsOptions }) => windowsOptions?.hostProcess === true);
  if (setters === undefined) return undefined;
  return { reason: 'hostProcess', detail: `${setters} must not set securityContext.windowsOptions.hostProcess=true` };
};

export const privilegeEscalation: Check = (_, spec) => {
  const bad = containersThat(spec, ({ securityContext }) => securityContext?.allowPrivilegeEscalation !== false);
  if (bad.length === 0) return undefined;
  return {
    reason: 'allowPrivilegeEscalation != false',
    detail: `${named('container', bad)} must set securityContext.allowPrivilegeEscalation=false`,
  };
};

const PLAIN_VOLUMES = [
  ...(['configMap', 'csi', 'downwardAPI', 'emptyDir', 'ephemeral', 'image'] as const),
  ...(['persistentVolumeClaim', 'projected', 'secret'] as const),
];

export const restrictedVolumes: Check = (_, spec) => {
  const bad = (spec.volumes ?? []).filter((volume) => PLAIN_VOLUMES.every((type) => volume[type] === undefined));
  if (bad.length === 0) return undefined;
  const types = unique(bad.map((volume) => Object.keys(volume).find((key) => key !== 'name') ?? 'unknown'));
  const volumes = bad.map(({ name }) => name);
  const use = volumes.length === 1 ? 'uses' : 'use';
  const detail = `${named('volume', volumes)} ${use} ${named('restricted volume type', types)}`;
  return { reason: 'restricted volume types', detail };
};

export const runAsNonRoot: Check = (_, spec) => {
  const reason = 'runAsNonRoot != true';
  const setters = settersOf(spec, (context) => context.runAsNonRoot === false);
  if (setters !== undefined) return { reason, detail: `${setters} must not set securityContext.runAsNonRoot=false` };
  if (spec.securityContext?.runAsNonRoot === true) return undefined;
  const silent = containersThat(spec, ({ securityContext }) => securityContext?.runAsNonRoot === undefined);
  if (silent.length === 0) return undefined;
  return { reason, detail: `pod or ${named('container', silent)} must set securityContext.runAsNonRoot=true` };
};

export const runAsUser: Check = (_, spec) => {
  const setters = settersOf(spec, (context) => context.runAsUser === 0);
  return setters === undefined ? undefined : { reason: 'runAsUser=0', detail: `${setters} must not set runAsUser=0` };
};

/** Windows has no such thing. */
export const unlessWindows =
  (check: Check): Check =>
  (metadata, spec) =>
    spec.os?.name === 'windows' ? undefined : check(metadata, spec);

/** In a user namespace, root has no rights on the node. */
export const unlessOwnUsers =
  (check: Check): Check =>
  (metadata, spec) =>
    spec.hostUsers === false ? undefined : check(metadata, spec);

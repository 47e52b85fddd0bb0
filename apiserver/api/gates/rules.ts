import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported } from '../../errors.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { dns1035Label, dns1123Label } from '../../scheme/names.ts';
import { type Found, findFields } from './fields.ts';
import type { Gate } from './names.ts';

/** What changes for one resource when a gate is off. Neither part applies to an object that already uses the feature. */
export interface GateRule {
  readonly plural: string;
  /** Returns the fields that are dropped. */
  readonly dropped?: (object: KubeObject) => readonly Found[];
  /** Returns the errors for values that only the feature allows. */
  readonly errors?: (object: KubeObject) => readonly FieldError[];
  /** Returns the errors for a change through `/resize`. */
  readonly resizeErrors?: (next: KubeObject, old: KubeObject) => readonly FieldError[];
}

const TEMPLATE = 'spec.template.spec';
const POD_SPECS = Object.entries({
  pods: 'spec',
  podtemplates: 'template.spec',
  cronjobs: `spec.jobTemplate.${TEMPLATE}`,
  daemonsets: TEMPLATE,
  deployments: TEMPLATE,
  jobs: TEMPLATE,
  replicasets: TEMPLATE,
  replicationcontrollers: TEMPLATE,
  statefulsets: TEMPLATE,
});
const CONTAINERS = 'containers|initContainers|ephemeralContainers';
const HEALTH = 'status.containerStatuses|initContainerStatuses|ephemeralContainerStatuses.allocatedResourcesStatus';
const RESULTS = 'status.allocation.devices.results';

const drop = (plural: string, ...paths: readonly string[]): GateRule => ({
  plural,
  dropped: (object) => paths.flatMap((path) => findFields(object, path)),
});

const dropFromPodSpecs = (path: string): readonly GateRule[] =>
  POD_SPECS.map(([plural, spec]) => drop(plural, `${spec}.${path}`));

const dropFromClaimSpecs = (...paths: readonly string[]): readonly GateRule[] => [
  drop('resourceclaims', ...paths.map((path) => `spec.devices.${path}`)),
  drop('resourceclaimtemplates', ...paths.map((path) => `spec.spec.devices.${path}`)),
];

/** Source: the functions dropDisabled… of Kubernetes' pkg/api and pkg/registry, and the options of its validation. */
export const GATE_RULES: Readonly<Partial<Record<Gate, readonly GateRule[]>>> = {
  ContainerRestartRules: POD_SPECS.map(([plural, spec]) => ({
    plural,
    dropped: (object) => [
      ...findFields(object, `${spec}.${CONTAINERS}.restartPolicyRules`),
      ...findFields(object, `${spec}.containers|ephemeralContainers.restartPolicy`),
      ...findFields(object, `${spec}.initContainers.restartPolicy`).filter(({ value }) => value !== 'Always'),
    ],
  })),
  CRDObservedGenerationTracking: [
    drop('customresourcedefinitions', 'status.observedGeneration', 'status.conditions.observedGeneration'),
  ],
  DeploymentReplicaSetTerminatingReplicas: [
    drop('deployments', 'status.terminatingReplicas'),
    drop('replicasets', 'status.terminatingReplicas'),
  ],
  DRAConsumableCapacity: [
    drop('resourceslices', 'spec.devices.allowMultipleAllocations', 'spec.devices.capacity.*.requestPolicy'),
    drop('resourceclaims', `${RESULTS}.shareID|consumedCapacity`, 'status.devices.shareID'),
    ...dropFromClaimSpecs('constraints.distinctAttribute', 'requests.exactly|firstAvailable.capacity'),
  ],
  DRADeviceBindingConditions: [
    drop('resourceslices', 'spec.devices.bindingConditions|bindingFailureConditions|bindsToNode'),
    drop('resourceclaims', `${RESULTS}.bindingConditions|bindingFailureConditions`),
  ],
  DRADeviceTaints: [
    drop('resourceslices', 'spec.devices.taints'),
    ...dropFromClaimSpecs('requests.exactly|firstAvailable.tolerations'),
  ],
  DRAExtendedResource: [
    drop('deviceclasses', 'spec.extendedResourceName'),
    drop('pods', 'status.extendedResourceClaimStatus'),
  ],
  DRAPartitionableDevices: [
    drop(
      'resourceslices',
      'spec.sharedCounters|perDeviceNodeSelection',
      'spec.devices.consumesCounters|nodeName|nodeSelector|allNodes',
    ),
  ],
  DRAPrioritizedList: dropFromClaimSpecs('requests.firstAvailable'),
  EnvFiles: dropFromPodSpecs(`${CONTAINERS}.env.valueFrom.fileKeyRef`),
  HostnameOverride: dropFromPodSpecs('hostnameOverride'),
  HPAConfigurableTolerance: [drop('horizontalpodautoscalers', 'spec.behavior.scaleUp|scaleDown.tolerance')],
  InPlacePodLevelResourcesVerticalScaling: [
    { ...drop('pods', 'status.resources|allocatedResources'), resizeErrors: podLevelResizeErrors },
  ],
  InPlacePodVerticalScalingInitContainers: [{ plural: 'pods', resizeErrors: initResizeErrors }],
  NodeDeclaredFeatures: [drop('nodes', 'status.declaredFeatures')],
  PodLevelResources: dropFromPodSpecs('resources'),
  RelaxedServiceNameValidation: [
    { plural: 'services', errors: serviceNameErrors('metadata.name') },
    {
      plural: 'ingresses',
      errors: serviceNameErrors('spec.defaultBackend.service.name', 'spec.rules.http.paths.backend.service.name'),
    },
  ],
  ResourceHealthStatus: [drop('pods', HEALTH)],
  ResourceHealthStatusMessage: [drop('pods', `${HEALTH}.resources.message`)],
  RestartAllContainersOnContainerExits: POD_SPECS.map(([plural, spec]) => ({
    plural,
    errors: (object) => restartAllErrors(object, spec),
  })),
};

function serviceNameErrors(...paths: readonly string[]): (object: KubeObject) => readonly FieldError[] {
  return (object) =>
    paths
      .flatMap((path) => findFields(object, path))
      // The kind's own rules report a name that is no DNS label.
      .filter(({ value }) => dns1123Label(String(value)).length === 0)
      .flatMap(({ value, field }) => dns1035Label(String(value)).map((text) => fieldInvalid(field, value, text)));
}

function restartAllErrors(object: KubeObject, spec: string): readonly FieldError[] {
  const message = 'restartPolicyRules are not allowed for init containers with restart policy Always';
  const sidecars = findFields(object, `${spec}.initContainers.restartPolicyRules`).filter(
    ({ parent }) => parent['restartPolicy'] === 'Always',
  );
  const reported = new Set(sidecars.map(({ field }) => field));
  const actions = findFields(object, `${spec}.containers|initContainers.restartPolicyRules.action`).filter(
    ({ value, field }) => value === 'RestartAllContainers' && !reported.has(field.slice(0, field.lastIndexOf('['))),
  );
  return [
    ...sidecars.map(({ field }) => fieldForbidden(field, message)),
    ...actions.map(({ value, field }) => fieldNotSupported(field, value, ['Restart'])),
  ];
}

function podLevelResizeErrors(next: KubeObject, old: KubeObject): readonly FieldError[] {
  const message =
    'resize of pods with pod-level resources is forbidden when InPlacePodLevelResourcesVerticalScalingEnabled feature gate is disabled';
  const isSet = [next, old].some((pod) => findFields(pod, 'spec.resources.requests|limits.*').length > 0);
  return isSet ? [fieldForbidden('', message)] : [];
}

function initResizeErrors(next: KubeObject, old: KubeObject): readonly FieldError[] {
  const amounts = (pod: KubeObject): string =>
    findFields(pod, 'spec.initContainers.resources')
      .filter(({ parent }) => parent['restartPolicy'] !== 'Always')
      .flatMap(({ parent }) =>
        findFields(parent, 'resources.requests|limits.*').map(
          ({ field, value }) => `${parent['name']} ${field}=${value}`,
        ),
      )
      .sort()
      .join();
  const message = 'resources for non-sidecar init containers are immutable';
  return amounts(next) === amounts(old) ? [] : [fieldForbidden('spec', message)];
}

import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported } from '../../errors.ts';
import type { Availability } from '../../scheme/features.ts';
import type { Gate } from '../../scheme/gates.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import { dns1035Label, dns1123Label } from '../../scheme/names.ts';
import type { Schema } from '../../scheme/schema.ts';
import { statefulSet, statefulSetUpdateStrategy } from '../apps/stateful-set.ts';
import { pod } from '../core/pod.ts';
import { podSpec } from '../core/pod-spec/pod-spec.ts';
import { service } from '../core/service.ts';
import { goForm } from '../meta/go-form.ts';
import { ingress } from '../networking/ingress.ts';
import { resourceClaimSpec } from '../resource/resource-claim.ts';
import { type Found, findFields } from './fields.ts';

/** What a gate that is off changes, besides dropping the fields that name it. */
export interface GateRule extends Pick<Availability, 'since' | 'until'> {
  /** The rule applies to each kind that is or contains this shape. */
  readonly shape: Schema;
  /** Reports whether a field of the gate has a value that is valid without the feature. */
  readonly isKept?: (found: Found) => boolean;
  /** Returns the parts that are dropped together with the fields of the gate; `path` leads to the shape. */
  readonly alsoDropped?: (object: KubeObject, path: string) => readonly Found[];
  /** Removes the items of lists that go with the fields of the gate, before those are dropped. */
  readonly dropItems?: (object: KubeObject, path: string) => void;
  /**
   * Returns the errors for values that only the feature allows; `path` leads to the shape. Not applied to an object that
   * already has such a value.
   */
  readonly errors?: (object: KubeObject, path: string) => readonly FieldError[];
  /** Returns the errors for a change through `/resize`. */
  readonly resizeErrors?: (next: KubeObject, old: KubeObject) => readonly FieldError[];
}

/** Source: the functions dropDisabled… of Kubernetes' pkg/api and pkg/registry, and the options of its validation. */
export const GATE_RULES: Readonly<Partial<Record<Gate, readonly GateRule[]>>> = {
  ContainerRestartRules: [
    { shape: podSpec, isKept: ({ field, value }) => field.includes('.initContainers[') && value === 'Always' },
  ],
  ContainerStopSignals: [
    {
      shape: podSpec,
      alsoDropped: (object, spec) =>
        findFields(object, `${spec}.containers|initContainers|ephemeralContainers.lifecycle`).filter(
          ({ value }) => Object.keys(value ?? {}).join() === 'stopSignal',
        ),
    },
  ],
  DRAConsumableCapacity: [
    { shape: resourceClaimSpec, until: '1.34', isKept: ({ name }) => name === 'distinctAttribute' },
  ],
  DRADeviceTaints: [{ shape: resourceClaimSpec, until: '1.34', isKept: ({ name }) => name === 'tolerations' }],
  ImageVolume: [{ shape: podSpec, dropItems: dropImageVolumes }],
  InPlacePodLevelResourcesVerticalScaling: [{ shape: pod, resizeErrors: podLevelResizeErrors }],
  InPlacePodVerticalScalingInitContainers: [{ shape: pod, resizeErrors: initResizeErrors }],
  // Dropping the field would connect a Pod that asks for isolation.
  NetworkIsolatedPods: [{ shape: podSpec, since: '1.38', isKept: () => true, errors: podNetworkErrors }],
  RelaxedServiceNameValidation: [
    { shape: service, errors: serviceNameErrors('metadata.name') },
    {
      shape: ingress,
      errors: serviceNameErrors('spec.defaultBackend.service.name', 'spec.rules.http.paths.backend.service.name'),
    },
  ],
  RestartAllContainersOnContainerExits: [{ shape: podSpec, errors: restartAllErrors }],
  StatefulSetRecreateStrategy: [{ shape: statefulSet, errors: recreateErrors }],
};

/** An image volume goes as a whole, with its mounts. */
function dropImageVolumes(object: KubeObject, spec: string): void {
  const images = new Set(findFields(object, `${spec}.volumes.image`).map(({ parent }) => parent['name']));
  const dropFrom = (path: string, isDropped: (item: JsonObject) => boolean): void => {
    for (const { parent, name, value } of findFields(object, `${spec}.${path}`)) {
      const kept = (value as JsonObject[]).filter((item) => !isDropped(item));
      if (kept.length > 0) parent[name] = kept;
      else delete parent[name];
    }
  };
  dropFrom('volumes', (volume) => volume['image'] !== undefined);
  dropFrom('containers|initContainers|ephemeralContainers.volumeMounts', (mount) => images.has(mount['name']));
}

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

function podNetworkErrors(object: KubeObject, spec: string): readonly FieldError[] {
  const message = 'the NetworkIsolatedPods feature gate is disabled';
  return findFields(object, `${spec}.podNetwork`).map(({ field }) => fieldForbidden(field, message));
}

function recreateErrors(object: KubeObject): readonly FieldError[] {
  return findFields(object, 'spec.updateStrategy.type')
    .filter(({ value }) => value === 'Recreate')
    .map(({ parent }) => goForm(parent, statefulSetUpdateStrategy))
    .map((found) => fieldInvalid('spec.updateStrategy', found, "must be 'RollingUpdate' or 'OnDelete'"));
}

import { type FieldError, fieldForbidden, fieldInvalid } from '../../errors.ts';
import { same } from '../meta/rules.ts';
import type { Pod } from './pod.ts';
import { qosClassOf } from './pod-qos.ts';
import { validateWholePod } from './pod-rules.ts';
import { MIRROR } from './pod-spec/annotation-rules.ts';
import type { Container, ResourceRequirements } from './pod-spec/containers.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import type { Errors } from './pod-spec/text-rules.ts';
import { isSidecar } from './pod-spec/visit.ts';
import type { Volume } from './pod-spec/volumes.ts';

/**
 * Validates a change to the CPU and memory of a running Pod. Source: Kubernetes apis/core/validation ValidatePodResize.
 */
export function validateResize(next: Pod, old: Pod): readonly FieldError[] {
  if (Object.hasOwn(old.metadata.annotations ?? {}, MIRROR))
    return [fieldForbidden('', 'static pods cannot be resized')];
  if (old.spec.os?.name === 'windows') return [fieldForbidden('', 'windows pods cannot be resized')];
  const errors: FieldError[] = [...validateWholePod(next)];
  if ((old.status.qosClass ?? qosClassOf(old.spec)) !== qosClassOf(next.spec))
    errors.push(
      fieldInvalid('spec', next.status.qosClass ?? '', 'Pod QOS Class may not change as a result of resizing'),
    );
  const running = old.status.containerStatuses?.find(({ state }) => state.running !== undefined);
  if (running !== undefined && running.resources === undefined)
    errors.push(fieldForbidden('spec', 'Pod running on node without support for resize'));
  errors.push(...validatePodLevel(next.spec, old.spec));
  if ((old.status.nodeAllocatableResourceClaimStatuses ?? []).length > 0)
    errors.push(fieldForbidden('spec', 'pods with node allocatable resource claims cannot be resized'));
  const order = [
    ...sameContainers(next.spec, old.spec, 'containers'),
    ...sameContainers(next.spec, old.spec, 'initContainers'),
  ];
  if (order.length > 0) return [...errors, ...order];
  return [...errors, ...validateParts(next.spec, old.spec), ...validateVolumes(next.spec, old.spec)];
}

type Kind = 'containers' | 'initContainers';

function sameContainers(next: PodSpec, old: PodSpec, kind: Kind): Errors {
  const after = next[kind] ?? [];
  const before = old[kind] ?? [];
  if (after.length !== before.length)
    return [fieldForbidden(`spec.${kind}`, `${kind} may not be added or removed on resize`)];
  return after.flatMap(({ name }, i) =>
    name === before[i]?.name
      ? []
      : [fieldForbidden(`spec.${kind}[${i}].name`, `${kind} may not be renamed or reordered on resize`)],
  );
}

function validateParts(next: PodSpec, old: PodSpec): Errors {
  const pairs = (kind: Kind): readonly (readonly [after: Container, before: Container, field: string])[] =>
    (next[kind] ?? []).map((after, i) => [after, old[kind]?.[i] ?? after, `spec.${kind}[${i}]`]);
  const why = 'only cpu and memory resources for init or sidecar containers are mutable';
  const restart = 'non-sidecar init containers with a resize policy of RestartContainer cannot be resized';
  return [
    ...[...pairs('initContainers'), ...pairs('containers')].flatMap(([after, before, field]) =>
      nothingRemoved(after.resources, before.resources, `${field}.resources`, 'resource '),
    ),
    ...pairs('containers').flatMap(([after, before]) =>
      isResizedOnly(after, before) ? [] : [fieldForbidden('spec', 'only cpu and memory resources are mutable')],
    ),
    ...pairs('initContainers').flatMap(([after, before, field]) => [
      ...(isResizedOnly(after, before) ? [] : [fieldForbidden(field, why)]),
      ...(isSidecar(after) || same(after, before)
        ? []
        : (after.resizePolicy ?? [])
            .filter(({ restartPolicy }) => restartPolicy === 'RestartContainer')
            .map(() => fieldForbidden(field, restart))),
    ]),
  ];
}

const isResizedOnly = (after: Container, before: Container): boolean =>
  same(
    { ...after, resources: withOldAmounts(after.resources, before.resources) },
    { ...before, resources: withOldAmounts(before.resources, before.resources) },
  );

/** The resources with the old amounts of CPU and memory, which may change. */
function withOldAmounts(next: ResourceRequirements, old: ResourceRequirements): ResourceRequirements {
  const amounts = (part: 'limits' | 'requests'): { [name: string]: string } => {
    const { cpu: _cpu, memory: _memory, ...others } = next[part] ?? {};
    const kept = Object.entries(old[part] ?? {}).filter(([name]) => name === 'cpu' || name === 'memory');
    return { ...others, ...Object.fromEntries(kept) };
  };
  return { limits: amounts('limits'), requests: amounts('requests') };
}

const nothingRemoved = (next: ResourceRequirements, old: ResourceRequirements, field: string, what: string): Errors =>
  (['requests', 'limits'] as const).flatMap((part) =>
    Object.keys(old[part] ?? {}).every((name) => next[part]?.[name] !== undefined)
      ? []
      : [fieldForbidden(`${field}.${part}`, `${what}${part} cannot be removed`)],
  );

function validatePodLevel({ resources: next }: PodSpec, { resources: old }: PodSpec): Errors {
  if (old === undefined && next === undefined) return [];
  if (next === undefined) return [fieldForbidden('spec.resources', 'pod-level resources cannot be removed')];
  const isSame = same(withOldAmounts(next, old ?? {}), withOldAmounts(old ?? {}, old ?? {}));
  return [
    ...nothingRemoved(next, old ?? {}, 'spec.resources', 'pod-level resource '),
    ...(isSame ? [] : [fieldForbidden('spec', 'only cpu and memory resources are mutable at pod-level')]),
  ];
}

function validateVolumes({ volumes: next = [] }: PodSpec, { volumes: old = [] }: PodSpec): Errors {
  if (next.length !== old.length)
    return [fieldForbidden('spec.volumes', 'volumes may not be added or removed on resize')];
  return next.flatMap((volume, i) => validateVolume(volume, old[i] ?? volume, `spec.volumes[${i}]`));
}

function validateVolume(next: Volume, old: Volume, field: string): Errors {
  if (same(next, old)) return [];
  if (next.name !== old.name)
    return [fieldForbidden(`${field}.name`, 'volumes may not be renamed or reordered on resize')];
  if (!same(withoutSize(next), withoutSize(old)))
    return [fieldForbidden(field, 'only sizeLimit of memory-backed emptyDir volumes is mutable on resize')];
  const why = 'sizeLimit is only mutable for memory-backed emptyDir volumes';
  return next.emptyDir?.medium === 'Memory' ? [] : [fieldForbidden(`${field}.emptyDir.sizeLimit`, why)];
}

const withoutSize = (volume: Volume): Volume =>
  volume.emptyDir === undefined ? volume : { ...volume, emptyDir: { ...volume.emptyDir, sizeLimit: '0' } };

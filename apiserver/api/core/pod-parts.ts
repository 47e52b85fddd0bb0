import { type FieldError, fieldForbidden } from '../../errors.ts';
import type { Subresource } from '../../registry/subresource.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { Json } from '../../scheme/json.ts';
import { byName } from '../../scheme/lists.ts';
import { keepField, USER_METADATA } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { goForm } from '../meta/go-form.ts';
import { same } from '../meta/rules.ts';
import { unifiedDiff } from '../meta/unified-diff.ts';
import type { Pod } from './pod.ts';
import { validateResize } from './pod-resize-rules.ts';
import { validateAnnotationChange, validateWholePod } from './pod-rules.ts';
import { MIRROR } from './pod-spec/annotation-rules.ts';
import { type Container, ephemeralContainer } from './pod-spec/containers.ts';

/**
 * Subresources that change one part of a Pod's spec that is otherwise immutable. Source: Kubernetes registry/core/pod
 * strategy.
 */

const VERBS = ['get', 'update', 'patch'] as const;

/** `/ephemeralcontainers`: debugging containers for a running Pod, which can be added but never changed. */
export const ephemeralContainersOf = (): Subresource => ({
  type: 'part',
  name: 'ephemeralcontainers',
  hasTable: false,
  verbs: VERBS,
  prepareForUpdate: (next, old) => {
    const pod = next as Pod;
    const before = old as Pod;
    const { ephemeralContainers } = pod.spec;
    keepRest(pod, before);
    pod.spec = copyOf(before.spec);
    if (ephemeralContainers === undefined) delete pod.spec.ephemeralContainers;
    else pod.spec.ephemeralContainers = ephemeralContainers;
  },
  validateUpdate: (next, old) => validateEphemeral(next as Pod, old as Pod),
});

function validateEphemeral(next: Pod, old: Pod): readonly FieldError[] {
  if (Object.hasOwn(old.metadata.annotations ?? {}, MIRROR))
    return [fieldForbidden('[]', 'static pods do not support ephemeral containers')];
  const errors = [...validateWholePod(next), ...validateAnnotationChange(next, old)];
  const field = 'spec.ephemeralContainers';
  const containers = byName(next.spec.ephemeralContainers);
  for (const before of old.spec.ephemeralContainers ?? []) {
    const after = containers.get(before.name);
    const which = `existing ephemeral containers ${JSON.stringify(before.name)}`;
    if (after === undefined) errors.push(fieldForbidden(field, `${which} may not be removed\n`));
    else if (!same(after, before)) {
      const diff = unifiedDiff(goForm(before, ephemeralContainer), goForm(after, ephemeralContainer));
      errors.push(fieldForbidden(field, `${which} may not be changed\n${diff}`));
    }
  }
  return errors;
}

/** `/resize`: changes the CPU and memory of running containers. `complete` then derives other fields. */
export const resizeOf = (complete?: (next: Pod, old: Pod) => void): Subresource => ({
  type: 'part',
  name: 'resize',
  hasTable: false,
  verbs: VERBS,
  prepareForUpdate: (next, old) => {
    const pod = next as Pod;
    const before = old as Pod;
    const { containers, initContainers, resources, volumes } = pod.spec;
    // Validation rejects a changed list of containers, so it must see the list as submitted.
    if (containers?.length !== before.spec.containers?.length) return;
    if (initContainers?.length !== before.spec.initContainers?.length) return;
    keepRest(pod, before);
    pod.spec = copyOf(before.spec);
    if (resources === undefined) delete pod.spec.resources;
    else pod.spec.resources = resources;
    pod.spec.containers = resized(containers ?? [], before.spec.containers ?? []);
    if (initContainers !== undefined)
      pod.spec.initContainers = resized(initContainers, before.spec.initContainers ?? []);
    if (volumes !== undefined && serves({ gate: 'InPlacePodVerticalScalingMemoryBackedVolumes' }))
      pod.spec.volumes = volumes;
    complete?.(pod, before);
  },
  validateUpdate: (next, old) => validateResize(next as Pod, old as Pod),
});

function resized(wanted: readonly Container[], before: readonly Container[]): Container[] {
  if (wanted.some(({ name }, i) => name !== before[i]?.name)) return [...wanted];
  return before.map((container, i) => {
    const { resources, resizePolicy } = wanted[i] ?? container;
    const { resizePolicy: _old, ...rest } = copyOf(container);
    return { ...rest, resources, ...(resizePolicy === undefined ? {} : { resizePolicy }) };
  });
}

function keepRest(pod: Pod, before: Pod): void {
  pod.status = copyOf(before.status);
  for (const part of USER_METADATA) keepField(part, pod.metadata, before.metadata);
}

const copyOf = <T>(value: T): T => copyJson(value as Json) as T;

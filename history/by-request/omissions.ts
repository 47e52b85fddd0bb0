import { isSecret } from '../../kube-client/objects/secrets.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import type { Recording } from '../recording/format.ts';
import { isOmitted } from '../recording/omissions.ts';
import type { States, Step } from '../revert/step.ts';
import type { Point } from '../span.ts';
import { REQUEST_LIMITS } from './limits.ts';

export const NO_VALUES = 'its values were not recorded';

/**
 * Returns the step of an existing object whose state at the start of a revert was not recorded. A revert must not take
 * that for a change, nor delete what could not come back.
 */
export function stepOfUnrecorded(
  { omissions }: Recording,
  states: States,
  { span, revision }: Point,
): Step | undefined {
  const { place, before, current } = states;
  if (current === undefined) return undefined;
  if (omissions.namespaces.includes(place.namespace) || isOmitted(place.definition, omissions))
    return { action: 'none', notes: ['the recording leaves it out'] };
  if (omissions.secretValues && isSecret(current as StoredObject)) {
    if (before === undefined) return { action: 'keep', notes: [`it was created since, and ${NO_VALUES}`] };
    const isChanged = before.metadata?.resourceVersion !== current.metadata?.resourceVersion;
    return isChanged
      ? { action: 'blocked', notes: [`it has changed, but ${NO_VALUES}`] }
      : { action: 'none', notes: [] };
  }
  const createdMs = Date.parse(current.metadata?.creationTimestamp ?? '');
  const isOlder = before === undefined && createdMs + REQUEST_LIMITS.archiveLagMs < (span.timeOf(revision) ?? 0);
  return isOlder ? { action: 'keep', notes: ['it existed at that time, but was not recorded'] } : undefined;
}

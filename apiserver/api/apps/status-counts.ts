import { type FieldError, fieldInvalid } from '../../errors.ts';
import { nonNegative } from '../meta/rules.ts';

/**
 * Validates the counters of a workload's status: none is negative, and none of `parts` exceeds the number of Pods.
 * `availableOfReady`: the name in the message of the field that availableReplicas must not exceed.
 */
export function validateStatusCounts<K extends string>(
  status: Partial<Record<K | 'replicas' | 'readyReplicas' | 'availableReplicas', unknown>>,
  counts: readonly K[],
  parts: readonly K[],
  availableOfReady = 'readyReplicas',
): readonly FieldError[] {
  const of = status as Record<string, number | undefined>;
  const errors = counts.flatMap((count) => nonNegative(of[count], `status.${count}`));
  for (const part of parts) {
    if ((of[part] ?? 0) > (of['replicas'] ?? 0))
      errors.push(fieldInvalid(`status.${part}`, of[part] ?? 0, 'cannot be greater than status.replicas'));
  }
  const { availableReplicas = 0, readyReplicas = 0 } = of;
  if (availableReplicas > readyReplicas) {
    const why = `cannot be greater than ${availableOfReady}`;
    errors.push(fieldInvalid('status.availableReplicas', availableReplicas, why));
  }
  return errors;
}

/** The counter of hash collisions cannot be decreased or removed. */
export const notDecremented = (next: number | undefined, old: number | undefined): readonly FieldError[] =>
  old !== undefined && (next ?? -1) < old
    ? [fieldInvalid('status.collisionCount', next ?? 0, 'cannot be decremented')]
    : [];

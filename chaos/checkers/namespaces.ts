import type { Violations } from './operation.ts';

/** A namespace as it was found after the faults had ended and the controllers had had time for their work. */
export interface NamespaceProbe {
  readonly name: string;
  /**
   * `kept`: its creation was acknowledged, and it was not deleted; `deleted`: its deletion was acknowledged; `unknown`:
   * a response is missing.
   */
  readonly fate: 'kept' | 'deleted' | 'unknown';
  readonly isThere: boolean;
  /** Objects in it, as KIND/NAME. */
  readonly objects: readonly string[];
}

/** The objects that the controller namespace-defaults makes in every namespace. */
export const DEFAULT_OBJECTS = ['configmaps/kube-root-ca.crt', 'serviceaccounts/default'] as const;

/**
 * Checks that a deleted namespace disappears with all its objects, including those that were created during the
 * deletion; a namespace that is gone leaves no object behind; and a namespace that stays has its default objects.
 */
export function checkNamespaces(looks: readonly NamespaceProbe[]): Violations {
  return looks.flatMap(({ name, fate, isThere, objects }) => {
    const violations: string[] = [];
    if (fate === 'kept' && !isThere) violations.push(`namespace ${name} was acknowledged and is not there`);
    if (fate === 'deleted' && isThere)
      violations.push(`namespace ${name} was deleted and is still there, with ${textOf(objects)}`);
    if (!isThere && objects.length > 0) violations.push(`namespace ${name} is gone and left ${textOf(objects)}`);
    const missing = DEFAULT_OBJECTS.filter((name) => !objects.includes(name));
    if (fate === 'kept' && isThere && missing.length > 0) violations.push(`namespace ${name} lacks ${textOf(missing)}`);
    return violations;
  });
}

const textOf = (objects: readonly string[]): string => (objects.length === 0 ? 'nothing in it' : objects.join(', '));

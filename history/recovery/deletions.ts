/** Finds the deletions that have begun at the point. No later history matters, because they continue in any case. */

import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { Model } from '../forecast/model.ts';
import { isKind, type Located } from '../objects.ts';
import { isTerminating } from '../undelete/item.ts';
import type { Finding } from './effects.ts';
import type { StoredPoint } from './stored-point.ts';

/**
 * Yields the terminating objects, except Pods, and the custom resources that an operator will finalize because they go
 * with another object. Errors: those of the point and of the model.
 */
export async function* findDeletions(point: StoredPoint): AsyncGenerator<readonly [Located, Finding]> {
  const { objects, past } = point;
  const model = new Model(point);
  const resources = (await model.resources()).filter((definition) => !isKind({ definition }, 'Pod'));
  for (const definition of resources.sort((a, b) => rankOf(a) - rankOf(b))) {
    for await (const [place, stored] of objects.list(definition, '', past.now)) {
      if (lacksField(stored.value, definition.builtIn ? 'deletionTimestamp' : 'finalizers')) continue;
      const object = await objects.shown(definition, stored);
      if (typeof object === 'string') continue;
      const { finalizers = [] } = object.metadata ?? {};
      if (isTerminating(object)) yield [place, { effect: 'deletion-continues', detail: finalizers.join(', ') }];
      else if (!definition.builtIn && finalizers.length > 0 && (await model.isDoomed(model.add(place, object))))
        yield [place, { effect: 'deletion-continues', detail: 'with its owner, CRD or namespace' }];
    }
  }
}

/** The search has a deadline. Secrets are last, because each may need a call to a KMS. */
function rankOf(definition: ResourceDefinition): number {
  if (isKind({ definition }, 'Namespace', 'CustomResourceDefinition')) return 0;
  if (!definition.builtIn) return 1;
  return isKind({ definition }, 'Secret') ? 3 : 2;
}

/** Saves decoding most objects: plain JSON that lacks a field's name lacks the field. */
const lacksField = (stored: Buffer, name: string): boolean =>
  stored.toString('latin1', 0, 1) === '{' && !stored.includes(`"${name}"`);

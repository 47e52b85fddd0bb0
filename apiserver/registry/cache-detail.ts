import type { Detail } from '../cache/types.ts';
import type { ResourceDefinition } from './definition.ts';

/** Reports whether the server's controllers need only summaries of a resource. */
export const isSummarized = ({ builtIn, summary }: ResourceDefinition): boolean => !builtIn || summary !== undefined;

/** Returns the detail with which a cache is started for a reader that needs `wanted`. */
export function detailToOpen(definition: ResourceDefinition, wanted: Detail): Detail {
  if (wanted === 'events') return wanted;
  // Every kubelet lists its own Pods, and the Node authorizer reads them all. They are packed instead.
  if (definition.indexedFields !== undefined) return 'objects';
  // The server itself may soon need the objects, and a cache of keys could not provide them.
  return wanted === 'keys' && !isSummarized(definition) ? 'summaries' : wanted;
}

const RANK = { events: 0, keys: 1, summaries: 2, objects: 3 } as const satisfies Record<Detail, number>;

/** Reports whether a cache has what a reader needs. */
export const provides = ({ detail }: { readonly detail: Detail }, wanted: Detail): boolean =>
  RANK[detail] >= RANK[wanted];

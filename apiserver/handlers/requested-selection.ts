import { BASELINE_FEATURES, isAvailable } from '../scheme/features.ts';
import { text } from './query.ts';
import { placeOf, type ResourceCall } from './resource-call.ts';
import { type Selection, select } from './selection.ts';
import { parseShardSelector } from './shard-selector.ts';

/** Returns the selection of a request for a stored collection, which may name a shard. Errors: ApiError 400. */
export function selectionOf(call: ResourceCall, options: Parameters<typeof select>[2]): Selection {
  const selection = select(call.definition, placeOf(call).namespace, options);
  const source = text(call.context.query, 'shardSelector');
  if (source === '' || !isAvailable(call.deps.features ?? BASELINE_FEATURES, { gate: 'ShardedListAndWatch' }))
    return selection;
  const shard = parseShardSelector(source);
  return {
    ...selection,
    everything: false,
    detail: 'summaries',
    shard: shard.text,
    matches: (object) => selection.matches(object) && shard.matches(object),
  };
}

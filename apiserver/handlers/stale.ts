import type { CachedObject } from '../cache/types.ts';
import { wholeObjects } from '../cache/whole-objects.ts';
import { ApiError } from '../errors.ts';
import { list, readPage } from './list.ts';
import { parseListOptions, type WatchStart } from './list-options.ts';
import type { Reply } from './reply.ts';
import type { ResourceCall } from './resource-call.ts';
import type { Selection } from './selection.ts';
import { bookmarkLine, type EventForm, stateLine } from './watch-events.ts';

/**
 * Reads as a server whose cache lags would serve them, for calls with a `staleRevision`. If the store does not have that
 * revision, the current state is served.
 */

export function listOrStale(call: ResourceCall): Promise<Reply> {
  if (call.staleRevision === undefined) return list(call);
  return list({ ...call, context: { ...call.context, query: exactly(call) } }).catch((error: unknown) =>
    isUnavailable(error) ? list(call) : Promise.reject(error),
  );
}

/** Returns the stale initial state of a watch and where the watch goes on, or undefined as `staleObjects` does. */
export async function pastState(
  call: ResourceCall,
  selection: Selection,
  { form, endBookmark }: { readonly form: EventForm; readonly endBookmark: boolean },
): Promise<{ readonly events: readonly (readonly Buffer[])[]; readonly start: WatchStart } | undefined> {
  const after = call.staleRevision;
  const objects = after === undefined ? undefined : await staleObjects(call, selection);
  if (after === undefined || objects === undefined) return undefined;
  const events = (await wholeObjects(objects)).map((object) => stateLine(object, form));
  if (endBookmark) events.push([bookmarkLine(form, after, { 'k8s.io/initial-events-end': 'true' })]);
  return { events, start: { initialState: false, endBookmark: false, atLeast: 0, after } };
}

/** Returns the selected objects as of the call's `staleRevision`, or undefined if the current state is to be served. */
export async function staleObjects(
  call: ResourceCall,
  selection: Selection,
): Promise<readonly CachedObject[] | undefined> {
  try {
    return (await readPage(call, parseListOptions(exactly(call)), selection)).objects;
  } catch (error) {
    if (isUnavailable(error)) return undefined;
    throw error;
  }
}

/** Returns the query for the whole list at the stale revision. A cache ignores the limit too. */
function exactly({ context, staleRevision }: ResourceCall): URLSearchParams {
  const query = new URLSearchParams(context.query);
  query.set('resourceVersion', String(staleRevision));
  query.set('resourceVersionMatch', 'Exact');
  query.delete('limit');
  return query;
}

/** Reports whether a revision is compacted or in the future. */
const isUnavailable = (error: unknown): boolean =>
  error instanceof ApiError && (error.code === 410 || error.details?.causes?.[0]?.reason === 'ResourceVersionTooLarge');

import type { Clock } from '../../io/interfaces.ts';
import { Pacer, resume } from '../../io/pacer.ts';
import type { CachedObject, ClientCache, Detail, ResourceCache } from '../cache/types.ts';
import { ApiError } from '../errors.ts';
import { encodeContinue } from '../store/continue.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { nextPageLimit } from '../store/pages.ts';
import { INCONSISTENT_CONTINUE, tooLargeResourceVersion } from '../store/store-failure.ts';
import { type Chosen, chosen, chosenAt, type PagePlace } from './chosen.ts';
import { formFor, type ListMeta } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { type ListOptions, listSource, parseListOptions, validateListOptions } from './list-options.ts';
import { listReply } from './list-reply.ts';
import { rejectOtherGeneration } from './other-generation.ts';
import { readSerially } from './read-serially.ts';
import type { Reply } from './reply.ts';
import { selectionOf } from './requested-selection.ts';
import { layoutOf, outputOf, type ResourceCall } from './resource-call.ts';
import type { Selection } from './selection.ts';
import { includeObjectOf } from './table.ts';

interface Page {
  readonly objects: readonly CachedObject[];
  readonly meta: ListMeta;
  /** Set if the objects come from the store, and not from a cache. */
  readonly ownsObjects?: true;
}

/** Serves GET on a collection. */
export async function list(call: ResourceCall): Promise<Reply> {
  const { definition, context, deps } = call;
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadata', 'PartialObjectMetadataList'] });
  if (output.as === 'PartialObjectMetadata') throw isList(call);
  const includeObject = includeObjectOf(context.query);
  const options = parseListOptions(context.query);
  validateListOptions(options);
  const selection = selectionOf(call, options);
  const { objects, meta, ownsObjects } = await readPage(call, options, selection);
  const form = formFor(definition, output, includeObject, deps);
  return listReply(form, meta, objects, {
    ...layoutOf(call, output),
    services: deps,
    ownsObjects,
    signal: context.signal,
  });
}

function isList({ definition }: ResourceCall): ApiError {
  const type = `*${definition.group.split('.', 1)[0] || 'core'}.${definition.listKind}`;
  const seen = definition.builtIn ? type : '*unstructured.UnstructuredList';
  const message = `you requested PartialObjectMetadata, but the requested object is a list (${seen})`;
  return new ApiError(406, 'NotAcceptable', message);
}

/** Returns the objects that a list's options choose. Errors: ApiError. */
export async function readPage(call: ResourceCall, options: ListOptions, selection: Selection): Promise<Page> {
  const page = await readFromSource(call, options, selection);
  if (selection.shard === undefined) return page;
  return { ...page, meta: { ...page.meta, shardInfo: { selector: selection.shard } } };
}

async function readFromSource(call: ResourceCall, options: ListOptions, selection: Selection): Promise<Page> {
  const source = listSource(options);
  switch (source.from) {
    case 'cache': {
      const cache = await cacheFor(call, selection.detail);
      try {
        await freshen(cache, source.atLeast, call.deps.clock);
      } catch (error) {
        // Whole lists wait for the cache, which protects the store, unless one tenant's object may be what stalls it.
        const isOwnPart = call.definition.converter !== undefined && selection.namespace !== '';
        if (!isCacheUnready(error) || (options.limit === 0 && !isOwnPart)) throw error;
        const page = await pageAt(call, selection, { start: '', revision: 0, limit: options.limit });
        if (source.atLeast !== 'now' && Number(page.meta.resourceVersion) < source.atLeast) throw error;
        return page;
      }
      if (cache.detail === 'events') return pageAt(call, selection, { start: '', revision: 0, limit: source.limit });
      return paged(await chosen(cache, selection, source.limit, call.deps.clock), selection);
    }
    case 'store':
      return pageAt(call, selection, { start: '', revision: source.exactly, limit: options.limit });
    case 'continue':
      return continued(call, selection, { ...source, limit: options.limit });
  }
}

/** Returns the current objects of a selection from the store, in the time slices of `clock`'s job. Errors: ApiError. */
export async function stateOfStore(
  call: ResourceCall,
  selection: Selection,
  clock: Clock,
): Promise<Pick<Chosen, 'objects' | 'revision'>> {
  const place = { start: '', revision: 0, limit: 0 };
  const { objects, meta } = await readSerially(call, () =>
    pageOfStore({ ...call, deps: { ...call.deps, clock } }, selection, place),
  );
  return { objects, revision: Number(meta.resourceVersion) };
}

/** Returns the cache for a client's read (`CachePool.forClient`), in a time slice of the request. */
export function cacheFor({ definition, deps }: ResourceCall, detail: Detail): ClientCache | Promise<ClientCache> {
  const cache = deps.registry.reads.cacheFor(definition, detail);
  return cache instanceof Promise ? resume(deps.clock.job?.(), cache) : cache;
}

/** Reports whether `freshen` failed because of the cache, so that the store may still answer. */
export const isCacheUnready = (error: unknown): boolean => error instanceof ApiError && error.tag === 'cache-unready';

/** Waits for the cache to reach a revision. Errors: ApiError 504 on a timeout; those of `rejectOtherGeneration`. */
export async function freshen(cache: ResourceCache, atLeast: 'now' | number, clock: Clock): Promise<void> {
  const job = clock.job?.();
  await cache.ready();
  if (atLeast === 'now') await cache.waitFresh();
  else if (atLeast > 0) {
    await rejectOtherGeneration(cache, atLeast);
    await cache.waitFor(atLeast, HANDLER_LIMITS.blockTimeoutMs);
  }
  if (job?.isRunning === false) await job.nextSlice();
}

const listMeta = (revision: number, token: string, selection: Selection, remaining: number): ListMeta => ({
  resourceVersion: String(revision),
  continue: token,
  ...(selection.everything ? { remainingItemCount: remaining } : {}),
});

async function continued(
  call: ResourceCall,
  selection: Selection,
  { start, revision, limit }: PagePlace,
): Promise<Page> {
  try {
    return await pageAt(call, selection, { start, revision: Math.max(0, revision), limit });
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== 'Expired') throw error;
    throw new ApiError(410, 'Expired', INCONSISTENT_CONTINUE, undefined, encodeContinue({ start, revision: -1 }));
  }
}

/**
 * Returns a page as of a revision (0 means now): from the cache if it can undo the later changes, otherwise from the
 * store.
 */
async function pageAt(call: ResourceCall, selection: Selection, place: PagePlace): Promise<Page> {
  const { definition, context, deps } = call;
  const isPlain = !/[\x80-\uffff]/.test(place.start);
  const cache =
    place.revision > 0 && isPlain
      ? await deps.registry.reads.cacheAt(definition, place.revision, context.signal)
      : undefined;
  const found = cache && (await chosenAt(cache, selection, place, deps.clock));
  if (found !== undefined) return paged(found, selection);
  return { ...(await readSerially(call, () => pageOfStore(call, selection, place))), ownsObjects: true };
}

function paged({ objects, remaining, revision }: Chosen, selection: Selection): Page {
  const last = objects.at(-1);
  if (remaining === 0 || last === undefined) return { objects, meta: { resourceVersion: String(revision) } };
  return { objects, meta: listMeta(revision, tokenAfter(last, selection, revision), selection, remaining) };
}

function tokenAfter(last: CachedObject, { namespace }: Selection, revision: number): string {
  const path = namespace === '' ? last.path : last.name;
  return encodeContinue({ start: `${Buffer.from(path).toString('latin1')}\0`, revision });
}

/**
 * Returns a page from the store as of a revision (0 = now); with selectors it reads on until the page is full. Beyond a
 * size, it keeps only the keys, and the response reads the objects again as it is sent.
 */
async function pageOfStore(
  call: ResourceCall,
  selection: Selection,
  { start, revision, limit }: PagePlace,
): Promise<Page> {
  const { definition, context, deps } = call;
  if (start === '' && selection.one !== undefined) return oneOfStore(call, selection, revision);
  const objects: CachedObject[] = [];
  let from = start;
  let asOf = revision;
  const pacer = new Pacer(deps.clock);
  const toKey = deps.registry.reads.keyReducer(definition);
  let sizeBytes = 0;
  let readLimit = Math.min(limit || STORE_LIMITS.firstPageObjects, STORE_LIMITS.firstPageObjects);
  for (;;) {
    const page = await deps.registry.reads
      .page(
        definition,
        selection.namespace,
        { start: from, limit: readLimit, revision: asOf },
        { signal: context.signal, pacer },
      )
      .catch((error: unknown) => explainFuture(call, error, revision));
    asOf = page.revision;
    for (const [index, object] of page.objects.entries()) {
      if (pacer.isDue()) await pacer.pause();
      if (!selection.matches(object)) continue;
      sizeBytes += object.sizeBytes;
      objects.push(sizeBytes > STORE_LIMITS.pageBytes ? toKey(object, asOf) : object);
      const left = page.remaining + page.objects.length - index - 1;
      if (limit > 0 && objects.length === limit && left > 0) {
        return { objects, meta: listMeta(asOf, tokenAfter(object, selection, asOf), selection, left) };
      }
    }
    if (page.next === undefined) return { objects, meta: { resourceVersion: String(asOf) } };
    from = page.next;
    readLimit = nextPageLimit(page.objects.map((object) => object.sizeBytes));
    if (selection.everything && limit > 0) readLimit = Math.min(readLimit, limit - objects.length);
  }
}

/**
 * Reads the first object from the name on: so a list of one object costs no more than the object, however many there
 * are.
 */
async function oneOfStore(call: ResourceCall, selection: Selection, revision: number): Promise<Page> {
  const { definition, context, deps } = call;
  const place = { start: selection.name ?? '', limit: 1, revision };
  const page = await deps.registry.reads
    .page(definition, selection.namespace, place, { signal: context.signal, pacer: new Pacer(deps.clock) })
    .catch((error: unknown) => explainFuture(call, error, revision));
  const objects = page.objects.filter((object) => selection.matches(object));
  return { objects, meta: { resourceVersion: String(page.revision) } };
}

/** Adds the store's current revision to an error about a future revision. */
async function explainFuture(call: ResourceCall, error: unknown, wanted: number): Promise<never> {
  const isFuture = error instanceof ApiError && error.details?.causes?.[0]?.reason === 'ResourceVersionTooLarge';
  if (!isFuture) throw error;
  const cache = await cacheFor(call, 'keys');
  await cache.waitFresh();
  await rejectOtherGeneration(cache, wanted);
  throw tooLargeResourceVersion(wanted, cache.revision);
}

import { assert } from '../../base/assert.ts';
import type { Pacer } from '../../io/pacer.ts';
import { CACHE_LIMITS } from './limits.ts';
import { type LoadOptions, Summary } from './summary.ts';
import type { CachedObject } from './types.ts';

/** Replaces summaries with their objects. All functions take objects of one source, and fail as its `load` does. */

export interface Batch {
  readonly objects: readonly CachedObject[];
  /** Whether it was read from the store, so that its holder alone keeps it in memory. Its size is then bounded. */
  readonly isLoaded: boolean;
}

/** Returns the bytes of an object that is about to be served. */
export function wholeBytes(object: CachedObject): Buffer {
  assert(!object.isSummary, 'a summary is never served');
  return object.bytes;
}

/** Returns one whole object. */
export async function wholeObject(object: CachedObject): Promise<CachedObject> {
  if (!object.isSummary) return object;
  const [whole] = await load([object], { isScan: false });
  return whole as CachedObject;
}

/** Returns all objects at once. The caller must know that they are few. */
export async function wholeObjects(objects: readonly CachedObject[], pacer?: Pacer): Promise<readonly CachedObject[]> {
  const batches: (readonly CachedObject[])[] = [];
  for await (const batch of wholeBatches(objects, pacer)) batches.push(batch.objects);
  return batches.flat();
}

/** Yields the objects in order. A batch is read only when the caller has finished the previous one. */
export async function* wholeBatches(objects: readonly CachedObject[], pacer?: Pacer): AsyncGenerator<Batch> {
  const isScan = !fitsOneLoad(objects);
  for (let start = 0; start < objects.length; ) {
    const isLoaded = objects[start]?.isSummary === true;
    const end = isLoaded ? endOfLoad(objects, start) : endOfWhole(objects, start);
    const batch = objects.slice(start, end);
    yield { objects: isLoaded ? await load(batch, { pacer, isScan }) : batch, isLoaded };
    start = end;
  }
}

/** Reports whether the summaries among `objects` stand for no more than one batch. */
export function fitsOneLoad(objects: readonly CachedObject[]): boolean {
  const summaries = objects.filter(({ isSummary }) => isSummary);
  return endOfLoad(summaries, 0) === summaries.length;
}

function endOfLoad(objects: readonly CachedObject[], start: number): number {
  const last = Math.min(objects.length, start + CACHE_LIMITS.loadObjects);
  let sizeBytes = 0;
  for (let end = start; end < last; end++) {
    sizeBytes += (objects[end] as CachedObject).sizeBytes;
    if (sizeBytes > CACHE_LIMITS.loadBytes && end > start) return end;
  }
  return last;
}

function endOfWhole(objects: readonly CachedObject[], start: number): number {
  let end = start;
  while (objects[end]?.isSummary === false) end++;
  return end;
}

async function load(objects: readonly CachedObject[], options: LoadOptions): Promise<readonly CachedObject[]> {
  const summaries = objects.filter((object) => object instanceof Summary);
  const loaded = (await summaries[0]?.source.load(summaries, options)) ?? [];
  let next = 0;
  return objects.map((object) => (object.isSummary ? (loaded[next++] as CachedObject) : object));
}

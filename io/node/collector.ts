import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** The garbage, including buffers, to allow between two full collections. */
const LEAST_GROWTH_BYTES = 64 * 1024 * 1024;
/** Maximum growth between full collections, in percent of the heap. */
const MAX_GROWTH = 400;
const GROWTH_STEP = 25;
const SAMPLE_MS = 1000;
const SAMPLES = 10;

/**
 * Tunes V8's garbage collector for a process with a small heap, many buffers, and request-scoped objects. Call it
 * before code is compiled, because V8 reuses cached code only under the flags that it was compiled with.
 */
export function setCollector(): void {
  // Otherwise, an allocation site whose first objects were long-lived would allocate in the old generation forever.
  setFlagsFromString('--no-allocation-site-pretenuring');
  letHeapGrow();
}

/**
 * Resets `--max-old-space-size` of the command line, which has sized this thread's heap already. Threads that start
 * later need `resourceLimits`.
 */
export function clearHeapFlag(): void {
  if (process.execArgv.some((flag) => flag.startsWith('--max-old-space-size=')))
    setFlagsFromString('--max-old-space-size=0');
}

/**
 * Avoids most full collections. V8 starts one when the heap and buffers have grown by a fraction of the heap, and a
 * member's heap is only about 16 MB.
 */
function letHeapGrow(): void {
  let growth = MAX_GROWTH;
  const set = (): void => setFlagsFromString(`--heap-growing-percent=${growth}`);
  set();
  // The minimum of several samples approximates the heap size directly after a collection.
  let samples: number[] = [];
  setInterval(() => {
    samples.push(heapBytes());
    if (samples.length < SAMPLES) return;
    const now = growthFor(Math.min(...samples));
    samples = [];
    if (now === growth) return;
    growth = now;
    set();
  }, SAMPLE_MS).unref();
}

/** Returns the growth percentage, in coarse steps so that it rarely changes. 0 leaves a large heap to V8's default. */
export function growthFor(heap: number): number {
  return heap > LEAST_GROWTH_BYTES ? 0 : leastGrowthFor(heap);
}

/** Returns the growth percentage that leaves a heap enough space for the buffers between two full collections. */
export const leastGrowthFor = (heap: number): number =>
  Math.min(MAX_GROWTH, GROWTH_STEP * Math.ceil((100 * LEAST_GROWTH_BYTES) / heap / GROWTH_STEP));

/** Returns the heap size without the young generation, which is collected separately. */
function heapBytes(): number {
  let bytes = 0;
  for (const { space_name: name, space_used_size: used } of getHeapSpaceStatistics())
    if (!name.startsWith('new_')) bytes += used;
  return bytes;
}

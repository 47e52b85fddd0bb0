import type { Pacer } from '../../io/pacer.ts';
import { internalError } from '../errors.ts';
import { copyJson } from './defaults.ts';
import { writeJson } from './exact-json.ts';
import type { KubeObject } from './json.ts';
import { FetchPending, withKeys } from './pending-key.ts';
import { eachStepIn, paced, type Steps } from './steps.ts';

/**
 * Conversions that another server performs. All code that reads and writes objects is synchronous, so a conversion
 * cannot wait. Instead it throws the conversion request; `withConversions` and `eachWithConversions` catch it, fetch
 * the result, and call the functions again.
 */
export interface RemoteConverter {
  /** Converts objects to one version, in order. It may change the objects that it is given. Errors: ApiError. */
  convert(objects: readonly KubeObject[], apiVersion: string): Promise<readonly KubeObject[]>;
}

interface ConversionRequest {
  readonly converter: RemoteConverter;
  readonly object: KubeObject;
  readonly apiVersion: string;
  readonly key: string;
}

class ConversionPending extends Error {
  override readonly name = 'ConversionPending';
  readonly request: ConversionRequest;
  constructor(request: ConversionRequest) {
    super('a conversion was requested outside of withConversions');
    this.request = request;
  }
}

/** Reports whether an error is a conversion request, which is not a failure and must reach `withConversions`. */
export const isConversionPending = (error: unknown): boolean => error instanceof ConversionPending;

/** Results of the conversions that the running function has already requested. */
let conversions: ReadonlyMap<string, KubeObject> | undefined;

/**
 * Returns the object in another version. The caller owns the result. Must be called inside `withConversions` or
 * `eachWithConversions`.
 */
export function convertRemotely(converter: RemoteConverter, object: KubeObject, apiVersion: string): KubeObject {
  const key = `${apiVersion} ${writeJson(object)}`;
  const known = conversions?.get(key);
  if (known !== undefined) return copyJson(known);
  throw new ConversionPending({ converter, object: copyJson(object), apiVersion, key });
}

/**
 * Runs a function that may convert objects. It runs again after each conversion, so it must have no side effects.
 * Errors: those of `work`, ApiError.
 */
export async function withConversions<T>(work: () => T): Promise<T> {
  // Nearly all objects are stored in the requested version.
  try {
    return runWith(undefined, work);
  } catch (error) {
    if (error instanceof FetchPending) await error.fetched;
    else if (!(error instanceof ConversionPending)) throw error;
  }
  const [result] = await eachWithConversions([undefined], work);
  return result as T;
}

/** Like `withConversions`, for work in steps. After each conversion, `start` is called again. */
export async function pacedWithConversions<T>(start: () => Steps<T>, pacer: Pacer): Promise<T> {
  const known: Map<string, KubeObject>[] = [];
  for (let round = 0; round < LIMITS.rounds; round++) {
    try {
      return await paced(
        eachStepIn(start(), (step) => runWith(known[0], step)),
        pacer,
      );
    } catch (error) {
      if (!(error instanceof ConversionPending)) throw error;
      await convertBatches(new Map([[0, error.request]]), known);
    }
  }
  throw endless();
}

const endless = (): Error => internalError('an object is converted from version to version without an end');

/**
 * Conversions that one function may request in sequence, and the objects and characters of one batch. The response to a
 * batch must fit the limit for webhooks even if its objects grow.
 */
const LIMITS = { rounds: 100, batch: 500, batchCharacters: 1024 * 1024 } as const;

/** Like `withConversions` and `withKeys`, for many items. Conversions of the same round are sent together. */
export async function eachWithConversions<I, T>(
  items: readonly I[],
  work: (item: I) => T,
  pacer?: Pacer,
): Promise<T[]> {
  const results: T[] = [];
  const known: Map<string, KubeObject>[] = [];
  let open: readonly number[] = items.map((_, index) => index);
  for (let round = 0; open.length > 0; round++) {
    if (round === LIMITS.rounds) throw endless();
    const requests = new Map<number, ConversionRequest>();
    for (const index of open) {
      if (pacer?.isDue()) await pacer.pause();
      const attempt = (): T => runWith(known[index], () => work(items[index] as I));
      try {
        try {
          results[index] = attempt();
        } catch (error) {
          if (!(error instanceof FetchPending)) throw error;
          await error.fetched;
          results[index] = await withKeys(attempt);
        }
      } catch (error) {
        if (!(error instanceof ConversionPending)) throw error;
        requests.set(index, error.request);
      }
    }
    if (requests.size > 0) await convertBatches(requests, known);
    open = [...requests.keys()];
  }
  return results;
}

function runWith<T>(results: typeof conversions, work: () => T): T {
  const outer = conversions;
  conversions = results;
  try {
    return work();
  } finally {
    conversions = outer;
  }
}

interface Batch extends Pick<ConversionRequest, 'converter' | 'apiVersion'> {
  readonly entries: (readonly [number, ConversionRequest])[];
  characters: number;
}

async function convertBatches(
  requests: ReadonlyMap<number, ConversionRequest>,
  known: Map<string, KubeObject>[],
): Promise<void> {
  const batches: Batch[] = [];
  for (const entry of requests) {
    const { converter, apiVersion, key } = entry[1];
    const last = batches.findLast((one) => one.converter === converter && one.apiVersion === apiVersion);
    if (last && last.entries.length < LIMITS.batch && last.characters + key.length <= LIMITS.batchCharacters) {
      last.entries.push(entry);
      last.characters += key.length;
    } else batches.push({ converter, apiVersion, entries: [entry], characters: key.length });
  }
  for (const { converter, apiVersion, entries: batch } of batches) {
    const converted = await converter.convert(
      batch.map(([, { object }]) => object),
      apiVersion,
    );
    batch.forEach(([index, { key }], place) => {
      const object = converted[place];
      if (object !== undefined) (known[index] ??= new Map()).set(key, object);
    });
  }
}

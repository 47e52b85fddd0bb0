import { Catalog } from '../../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { adviseOnKeys } from '../../apiserver/store/encryption/transformer.ts';
import { builtInResources, type CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { Access } from '../access.ts';
import { PAST_LIMITS } from '../limits.ts';
import { PastObjects } from '../objects.ts';
import { momentOf } from '../parameters.ts';
import { Past, type PastParts } from '../past.ts';
import type { PastQuery } from '../query.ts';
import { type PastReading, readPast, withNotes } from '../read.ts';
import { FIRST_REVISION, type Recording } from '../recording/format.ts';
import { describeLacks } from '../recording/notes.ts';
import { resourceText } from '../reports.ts';
import type { LastSpan } from '../span.ts';

/** Whoever can open an archive can read all of it. */
const OWNER = { name: '', uid: '', groups: [], extra: {} };
const ALLOW_ALL = { authorize: async () => ({ decision: 'allow', reason: '' }) as const };

interface ReaderParts {
  readonly last: LastSpan;
  readonly stored: CheckOptions;
  readonly recording: Recording | undefined;
  readonly signal: AbortSignal;
  /** What the spans lack, whatever is asked. */
  readonly notes: readonly string[];
}

/** Responds to requests about the past as an API server would, with the end of an archive as the present. */
export class ArchiveReader {
  readonly #parts: ReaderParts;
  readonly #catalog = new Catalog();
  /** The advice for each resource that has a value which could not be decrypted. */
  readonly #undecrypted = new Map<string, string>();

  constructor(parts: ReaderParts) {
    this.#parts = parts;
    this.#catalog.replace([], [...builtInResources().values()].flat());
  }

  /** Returns a report. Its notes say where the archive ends, and what else it could not see. Errors: ApiError. */
  read(reading: PastReading): Promise<object> {
    const query = this.#query();
    const parameters = new URLSearchParams(reading.parameters);
    // An API server lists the deletions of its live history. The last span is no such period: it may have just begun.
    if (reading.operation === 'deleted' && !parameters.has('since')) {
      parameters.set('since', new Date(0).toISOString());
      query.past.searchMs = PAST_LIMITS.quickSearchMs;
    }
    return withNotes(readPast(query, { ...reading, parameters }), () => [
      ...[...this.#undecrypted].map(([resource, advice]) => `to decrypt ${resource}, ${advice}`),
      ...query.past.limitations(),
      ...this.#describeRecording(reading),
      ...this.#parts.notes,
    ]);
  }

  #describeRecording({ operation, named, parameters }: PastReading): readonly string[] {
    const { recording, last } = this.#parts;
    if (recording === undefined) return [];
    const since = momentOf(parameters, 'since');
    const resource = operation === 'history' ? resourceText(named) : undefined;
    if (since === undefined || 'timeMs' in since) return describeLacks(recording, { sinceMs: since?.timeMs, resource });
    if (since.revision < FIRST_REVISION)
      return ["the revisions of a recording are not the cluster's resourceVersions: give a time"];
    const sinceMs = last.all.findLast(({ from }) => from <= since.revision)?.fromMs;
    return describeLacks(recording, { sinceMs, resource });
  }

  /** Yields the resources of each span, newest first, as far as a quick search gets. Errors: ApiError. */
  async *resources(): AsyncGenerator<readonly ResourceDefinition[]> {
    const { past, objects } = this.#query();
    past.searchMs = PAST_LIMITS.quickSearchMs;
    for await (const end of past.spans()) yield await objects.resourcesUntil(end);
  }

  /** Returns the UID that a namespace has at the end of the archive, if it can be read. */
  namespaceUid(name: string): Promise<string | undefined> {
    const { past, objects } = this.#query();
    return objects.namespaceUid(name, past.now);
  }

  #query(): PastQuery {
    const { last, stored, signal } = this.#parts;
    const store = { prefix: stored.prefix, reveal: this.#reveal };
    const past = new Past({ store, clock: nodeClock, signal, live: last });
    const objects = new PastObjects({ store, catalog: this.#catalog, clock: nodeClock }, past);
    return { past, objects, access: new Access(ALLOW_ALL, OWNER, objects) };
  }

  readonly #reveal: PastParts['store']['reveal'] = (resource, key, value) => {
    try {
      return this.#parts.stored.transformerOf(resource).fromStorage(value, key).value;
    } catch (error) {
      const advice = adviseOnKeys(error);
      if (advice !== undefined) this.#undecrypted.set(resourceText(resource), advice);
      throw error;
    }
  };
}

import type { Authorizer } from '../../apiserver/authz/authorizer.ts';
import { Catalog } from '../../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { adviseOnKeys } from '../../apiserver/store/encryption/transformer.ts';
import { builtInResources, type CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { Access } from '../access.ts';
import { PAST_LIMITS } from '../limits.ts';
import { type ObjectDecoder, PastObjects } from '../objects.ts';
import { momentOf } from '../parameters.ts';
import { type Moment, Past, type PastParts } from '../past.ts';
import type { PastQuery } from '../query.ts';
import { type PastReading, readPast, withNotes } from '../read.ts';
import { FIRST_REVISION, type Recording } from '../recording/format.ts';
import { describeLacks, type Scope } from '../recording/notes.ts';
import { resourceText } from '../reports.ts';
import type { LastSpan } from '../span.ts';

/** Whoever can open an archive can read all of it. */
const OWNER = { name: '', uid: '', groups: [], extra: {} };
const ALLOW_ALL = { authorize: async () => ({ decision: 'allow', reason: '' }) as const };

const NO_RESOURCE_VERSION = "the revisions of a recording are not the cluster's resourceVersions: give a time";

type Reveal = PastParts['store']['reveal'];

interface ReaderParts {
  readonly last: LastSpan;
  readonly stored: CheckOptions;
  readonly recording: Recording | undefined;
  readonly signal: AbortSignal;
  /** What the spans lack, whatever is asked. */
  readonly notes: readonly string[];
}

/** What a query may do differently. */
export interface QueryOptions {
  /** Takes the place of the last span. */
  readonly live?: LastSpan;
  readonly decode?: ObjectDecoder;
  /** Reports whether a value needs no decryption. */
  readonly isPlain?: (value: Buffer) => boolean;
  /** Default: everything is allowed. */
  readonly authorizer?: Pick<Authorizer, 'authorize'> | undefined;
}

/** Responds to requests about the past as an API server would, with the end of an archive as the present. */
export class ArchiveReader {
  readonly last: LastSpan;
  /** The prefix of the objects' keys. */
  readonly prefix: string;
  readonly recording: Recording | undefined;
  readonly catalog = new Catalog();
  readonly #parts: ReaderParts;
  /** The advice for each resource that has a value which could not be decrypted. */
  readonly #undecrypted = new Map<string, string>();

  constructor(parts: ReaderParts) {
    this.#parts = parts;
    this.last = parts.last;
    this.prefix = parts.stored.prefix;
    this.recording = parts.recording;
    this.catalog.replace([], [...builtInResources().values()].flat());
  }

  /** Returns a report. Its notes say where the archive ends, and what else it could not see. Errors: ApiError. */
  read(reading: PastReading): Promise<object> {
    const query = this.query();
    const parameters = new URLSearchParams(reading.parameters);
    // An API server lists the deletions of its live history. The last span is no such period: it may have just begun.
    if (reading.operation === 'deleted' && !parameters.has('since')) {
      parameters.set('since', new Date(0).toISOString());
      query.past.searchMs = PAST_LIMITS.quickSearchMs;
    }
    return withNotes(readPast(query, { ...reading, parameters }), () => this.#lacksOfReading(query, reading));
  }

  /** Describes what the work of a query could not see. */
  lacks({ past }: PastQuery, scope: Scope | undefined): readonly string[] {
    const { recording, notes } = this.#parts;
    return [
      ...[...this.#undecrypted].map(([resource, advice]) => `to decrypt ${resource}, ${advice}`),
      ...past.limitations(),
      ...(recording === undefined ? [] : scope === undefined ? [NO_RESOURCE_VERSION] : describeLacks(recording, scope)),
      ...notes,
    ];
  }

  #lacksOfReading(query: PastQuery, { operation, named, parameters }: PastReading): readonly string[] {
    const since = momentOf(parameters, 'since');
    const resource = operation === 'history' ? resourceText(named) : undefined;
    return this.lacks(query, this.scopeOf(since, resource));
  }

  /** Returns undefined for a revision that no recording has. */
  scopeOf(since: Moment | undefined, resource?: string): Scope | undefined {
    if (since === undefined || 'timeMs' in since) return { sinceMs: since?.timeMs, resource };
    if (since.revision < FIRST_REVISION) return undefined;
    return { sinceMs: this.last.all.findLast(({ from }) => from <= since.revision)?.fromMs, resource };
  }

  /** Yields the resources of each span, newest first, as far as a quick search gets. Errors: ApiError. */
  async *resources(): AsyncGenerator<readonly ResourceDefinition[]> {
    const { past, objects } = this.query();
    past.searchMs = PAST_LIMITS.quickSearchMs;
    for await (const end of past.spans()) yield await objects.resourcesUntil(end);
  }

  /** Returns the UID that a namespace has at the end of the archive, if it can be read. */
  namespaceUid(name: string): Promise<string | undefined> {
    const { past, objects } = this.query();
    return objects.namespaceUid(name, past.now);
  }

  /** Returns the services of one request. */
  query({ live = this.last, decode, isPlain, authorizer = ALLOW_ALL }: QueryOptions = {}): PastQuery {
    const reveal: Reveal = (resource, key, value) => (isPlain?.(value) ? value : this.reveal(resource, key, value));
    const store = { prefix: this.prefix, reveal };
    const past = new Past({ store, clock: nodeClock, signal: this.#parts.signal, live });
    const objects = new PastObjects({ store, catalog: this.catalog, clock: nodeClock, decode }, past);
    return { past, objects, access: new Access(authorizer, OWNER, objects) };
  }

  /** Decrypts an archived value. Errors: TransformError. */
  readonly reveal: Reveal = (resource, key, value) => {
    try {
      return this.#parts.stored.transformerOf(resource).fromStorage(value, key).value;
    } catch (error) {
      const advice = adviseOnKeys(error);
      if (advice !== undefined) this.#undecrypted.set(resourceText(resource), advice);
      throw error;
    }
  };
}

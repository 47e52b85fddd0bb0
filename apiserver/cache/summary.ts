import { assert } from '../../base/assert.ts';
import type { Pacer } from '../../io/pacer.ts';
import type { KubeObject } from '../scheme/json.ts';
import { bodyStart, labelsIn, metadataSpan, replaceResourceVersion } from '../store/served-bytes.ts';
import { decodeFrozen } from './decode.ts';
import type { CachedObject } from './types.ts';

export interface LoadOptions {
  readonly pacer?: Pacer | undefined;
  /** Whether the objects are a part of a long list, in which they would only displace each other from their cache. */
  readonly isScan: boolean;
}

/** The way from the summaries of one resource to their objects. */
export interface SummarySource {
  /** The attributes whose values each summary has, by their IDs. */
  readonly fieldIds: readonly string[];
  /** Returns the objects in the same order. Errors: ApiError; Expired if the store no longer has one of them. */
  load(summaries: readonly Summary[], options: LoadOptions): Promise<readonly CachedObject[]>;
}

interface Contents {
  /** See summarize.ts. Without it, only the name and the resourceVersion are known. */
  readonly bytes?: Buffer | undefined;
  /** The values for the source's `fieldIds`. */
  readonly fields?: readonly string[] | undefined;
  readonly storedRevision?: number;
}

type Identity = Pick<CachedObject, 'namespace' | 'name' | 'path' | 'resourceVersion' | 'sizeBytes'>;

/** Stands for one state of an object whose value is only in the store. Selectors work on it as on the object. */
export class Summary implements CachedObject {
  readonly namespace: string;
  readonly name: string;
  readonly path: string;
  readonly resourceVersion: number;
  readonly sizeBytes: number;
  readonly source: SummarySource;
  /** The revision that wrote the value. The resourceVersion in a DELETED event is a later one. */
  readonly storedRevision: number;
  /** The last revision at which the store is known to have the value; undefined while the value is current. */
  lastRevision: number | undefined;
  /** How often a reader of few objects has asked for the value. */
  requests = 0;
  /** A byte string, which has much less overhead than a Buffer. */
  readonly #text: string | undefined;
  readonly #fields: readonly string[] | undefined;
  #labels: Readonly<Record<string, string>> | undefined;

  constructor(object: Identity, source: SummarySource, contents: Contents = {}) {
    this.namespace = object.namespace;
    this.name = object.name;
    this.path = object.path;
    this.resourceVersion = object.resourceVersion;
    this.sizeBytes = object.sizeBytes;
    this.source = source;
    this.storedRevision = contents.storedRevision ?? object.resourceVersion;
    this.#text = contents.bytes?.toString('latin1');
    this.#fields = contents.fields;
  }

  get isSummary(): true {
    return true;
  }

  get isComplete(): false {
    return false;
  }

  get isOwn(): false {
    return false;
  }

  /** An estimate of the summary's own memory. */
  get heldBytes(): number {
    return OVERHEAD_BYTES + (this.#text?.length ?? 0);
  }

  get bytes(): Buffer {
    assert(this.#text !== undefined, 'a cache of keys is read only by name');
    return Buffer.from(this.#text, 'latin1');
  }

  get labels(): Readonly<Record<string, string>> {
    return (this.#labels ??= labelsIn(this.bytes));
  }

  get bodyStart(): number {
    return bodyStart(this.bytes);
  }

  get metadataEnd(): number {
    return metadataSpan(this.bytes).end;
  }

  object(): KubeObject {
    return decodeFrozen(this.bytes);
  }

  remember(id: string, read: (object: CachedObject) => string): string {
    return this.#fields?.[this.source.fieldIds.indexOf(id)] ?? read(this);
  }

  at(resourceVersion: number): Summary {
    const { namespace, name, path, sizeBytes, storedRevision } = this;
    const bytes = this.#text === undefined ? undefined : replaceResourceVersion(this.bytes, resourceVersion);
    const contents = { bytes, fields: this.#fields, storedRevision };
    const later = new Summary({ namespace, name, path, sizeBytes, resourceVersion }, this.source, contents);
    later.lastRevision = resourceVersion - 1;
    return later;
  }
}

const OVERHEAD_BYTES = 256;

/** Returns the memory that a reference to an object or summary retains. */
export const heldBy = (object: CachedObject | undefined): number =>
  object instanceof Summary ? object.heldBytes : (object?.sizeBytes ?? 0);

import type { KubeObject } from '../scheme/json.ts';
import { objectPath } from '../store/keys.ts';
import { bodyStart, isPartial, labelsIn, metadataSpan, replaceResourceVersion } from '../store/served-bytes.ts';
import { decodeFrozen } from './decode.ts';
import { applyDelta } from './delta.ts';
import type { Summary } from './summary.ts';
import type { CachedObject } from './types.ts';

/** A list, because an object has few selected fields and a Map for each object would be several times as large. */
interface Remembered {
  readonly id: string;
  readonly text: string;
  readonly next: Remembered | undefined;
}

/**
 * A cached object. Only its bytes are retained: labels and fields are extracted once, and the decoded object is kept
 * only while memory allows.
 */
export class Entry implements CachedObject {
  readonly namespace: string;
  readonly name: string;
  readonly path: string;
  readonly resourceVersion: number;
  readonly sizeBytes: number;
  readonly isComplete: boolean;
  isOwn = false;
  /** The summary of this state, once one exists. */
  summary: Summary | undefined;
  /** The object's bytes or, once it is packed, those of its model. */
  #bytes: Buffer;
  #delta: string | undefined;
  #bodyStart = 0;
  #metadataEnd = 0;
  #labels: Readonly<Record<string, string>> | undefined;
  #decoded: WeakRef<KubeObject> | undefined;
  #remembered: Remembered | undefined;

  constructor(place: { readonly namespace: string; readonly name: string }, resourceVersion: number, bytes: Buffer) {
    this.namespace = place.namespace;
    this.name = place.name;
    this.path = objectPath(place.namespace, place.name);
    this.resourceVersion = resourceVersion;
    this.sizeBytes = bytes.length;
    this.isComplete = !isPartial(bytes);
    this.#bytes = bytes;
  }

  get bytes(): Buffer {
    return this.#delta === undefined ? this.#bytes : applyDelta(this.#bytes, this.#delta, this.sizeBytes);
  }

  get isSummary(): false {
    return false;
  }

  get isPacked(): boolean {
    return this.#delta !== undefined;
  }

  /**
   * Moves the bytes out of Node's pool of small buffers. An object that arrives between requests would otherwise keep
   * 8 KiB of their garbage alive.
   */
  unshare(): this {
    const shared = this.#bytes;
    if (shared.length === shared.buffer.byteLength) return this;
    this.#bytes = Buffer.allocUnsafeSlow(shared.length);
    this.#bytes.set(shared);
    return this;
  }

  /** Replaces the bytes with their differences from `model`. */
  pack(model: Buffer, delta: string): void {
    // The size of a list is computed from this offset.
    this.#bodyStart = this.bodyStart;
    this.#bytes = model;
    this.#delta = delta;
  }

  get labels(): Readonly<Record<string, string>> {
    return (this.#labels ??= labelsIn(this.bytes));
  }

  get bodyStart(): number {
    if (this.#bodyStart === 0) this.#bodyStart = bodyStart(this.bytes);
    return this.#bodyStart;
  }

  get metadataEnd(): number {
    if (this.#metadataEnd === 0) this.#metadataEnd = metadataSpan(this.bytes).end;
    return this.#metadataEnd;
  }

  object(): KubeObject {
    const known = this.#decoded?.deref();
    if (known !== undefined) return known;
    const decoded = decodeFrozen(this.bytes);
    this.#decoded = new WeakRef(decoded);
    return decoded;
  }

  remember(id: string, read: (object: CachedObject) => string): string {
    for (let known = this.#remembered; known !== undefined; known = known.next) if (known.id === id) return known.text;
    const text = read(this);
    this.#remembered = { id, text, next: this.#remembered };
    return text;
  }

  at(resourceVersion: number): Entry {
    return new Entry(this, resourceVersion, replaceResourceVersion(this.bytes, resourceVersion)).unshare();
  }
}

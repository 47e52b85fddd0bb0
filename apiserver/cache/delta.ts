/**
 * Encodes JSON as its differences from a similar document, the model. A delta is a byte string of steps. Each has three
 * 16-bit numbers: a count of literal bytes, which follow the step, and the offset and length of a part of the model.
 */

/** The largest model or document, so that offsets and lengths fit 16 bits. */
export const MAX_DELTA_BYTES = 0xffff;
const STEP_BYTES = 6;
/** A common part is found by this many bytes that begin at a quote. */
const ANCHOR_BYTES = 16;
const TABLE_BITS = 11;
/** The size of an encoder's index. */
export const ANCHOR_TABLE_BYTES = 2 << TABLE_BITS;
const QUOTE = 0x22;

/** Every step but the last saves more than it costs, so a delta fits. */
const scratch = Buffer.allocUnsafeSlow(MAX_DELTA_BYTES + STEP_BYTES);

/** Encodes documents against one model. Any bytes are encoded correctly, but only JSON becomes shorter. */
export class DeltaEncoder {
  readonly model: Buffer;
  readonly #view: DataView;
  /** Offsets in the model by the hash of their anchor. Built on first use, because many models have no sibling. */
  #anchors: Uint16Array | undefined;

  constructor(model: Buffer) {
    this.model = model;
    this.#view = viewOf(model);
  }

  /** Returns the delta from which `applyDelta` restores `bytes`. The cost is linear in their size. */
  encode(bytes: Buffer): string {
    const { model } = this;
    const anchors = (this.#anchors ??= anchorsOf(this.#view));
    const view = viewOf(bytes);
    let encoded = 0;
    let size = 0;
    const addStep = (start: number, offset: number, length: number): void => {
      size = scratch.writeUInt16LE(start - encoded, size);
      size = scratch.writeUInt16LE(offset, size);
      size = scratch.writeUInt16LE(length, size);
      for (let i = encoded; i < start; i++) scratch[size++] = bytes[i] as number;
      encoded = start + length;
    };
    for (let at = 0; at + ANCHOR_BYTES <= bytes.length; at = Math.max(at + 1, encoded)) {
      if (bytes[at] !== QUOTE) continue;
      const offset = anchors[hashAt(view, at)] as number;
      const ahead = commonLength(view, at, this.#view, offset);
      if (ahead < ANCHOR_BYTES) continue;
      let back = 0;
      while (back < Math.min(at - encoded, offset) && bytes[at - back - 1] === model[offset - back - 1]) back++;
      addStep(at - back, offset - back, back + ahead);
    }
    if (encoded < bytes.length) addStep(bytes.length, 0, 0);
    return scratch.toString('latin1', 0, size);
  }
}

/** Returns the document of `sizeBytes` that was encoded against `model`. */
export function applyDelta(model: Buffer, delta: string, sizeBytes: number): Buffer {
  const bytes = Buffer.allocUnsafe(sizeBytes);
  for (let at = 0, size = 0; at < delta.length; ) {
    const end = at + STEP_BYTES + numberAt(delta, at);
    const offset = numberAt(delta, at + 2);
    const length = numberAt(delta, at + 4);
    for (at += STEP_BYTES; at < end; at++) bytes[size++] = delta.charCodeAt(at);
    size += model.copy(bytes, size, offset, offset + length);
  }
  return bytes;
}

function anchorsOf(model: DataView): Uint16Array {
  const anchors = new Uint16Array(2 ** TABLE_BITS);
  for (let at = model.byteLength - ANCHOR_BYTES; at >= 0; at--)
    if (model.getUint8(at) === QUOTE) anchors[hashAt(model, at)] = at;
  return anchors;
}

function hashAt(view: DataView, at: number): number {
  let hash = 0;
  for (let i = 0; i < ANCHOR_BYTES; i += 4) hash = Math.imul(hash ^ view.getInt32(at + i, true), 0x9e3779b1);
  return hash >>> (32 - TABLE_BITS);
}

function commonLength(a: DataView, inA: number, b: DataView, inB: number): number {
  const limit = Math.min(a.byteLength - inA, b.byteLength - inB);
  let length = 0;
  while (length + 4 <= limit && a.getInt32(inA + length, true) === b.getInt32(inB + length, true)) length += 4;
  while (length < limit && a.getUint8(inA + length) === b.getUint8(inB + length)) length++;
  return length;
}

const viewOf = ({ buffer, byteOffset, length }: Buffer): DataView => new DataView(buffer, byteOffset, length);
const numberAt = (delta: string, at: number): number => delta.charCodeAt(at) | (delta.charCodeAt(at + 1) << 8);

/**
 * Conversions between bytes and strings. A *byte string* is a flat latin1 string with one character per byte. It sorts
 * with `<` in byte order, works as a Map key, and costs half as much as a Buffer. Keys are byte strings everywhere
 * except on the wire; values remain bytes.
 */

/**
 * The parts of Node's Buffer that this module uses. Pure modules compile without Node's types, and Buffer itself is
 * pure.
 */
interface BufferLike {
  from(
    bytes: ArrayBufferLike,
    offset: number,
    length: number,
  ): Uint8Array & { latin1Slice(): string; utf8Slice(): string };
  from(text: string, encoding: 'latin1' | 'utf8'): Uint8Array;
  concat(parts: readonly Uint8Array[]): Uint8Array;
  compare(a: Uint8Array, b: Uint8Array): number;
  allocUnsafeSlow(sizeBytes: number): Uint8Array;
  readonly prototype: { latin1Slice(this: Uint8Array, start: number, end: number): string };
}
const NodeBuffer = (globalThis as unknown as { Buffer: BufferLike }).Buffer;

export const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

/** Converts bytes to a byte string. */
export function byteString(bytes: Uint8Array): string {
  return bytes.length === 0 ? '' : NodeBuffer.from(bytes.buffer, bytes.byteOffset, bytes.length).latin1Slice();
}

const { latin1Slice } = NodeBuffer.prototype;

/** Converts `bytes[start, end)` to a byte string without creating a view. */
export function byteStringAt(bytes: Uint8Array, start: number, end: number): string {
  return latin1Slice.call(bytes, start, end);
}

/** Converts a byte string to bytes. */
export function bytesOf(byteString: string): Uint8Array {
  return NodeBuffer.from(byteString, 'latin1');
}

/** Encodes text as UTF-8. */
export function utf8Bytes(text: string): Uint8Array {
  return NodeBuffer.from(text, 'utf8');
}

/** Decodes UTF-8. Invalid sequences become U+FFFD. */
export function utf8Text(bytes: Uint8Array): string {
  return bytes.length === 0 ? '' : NodeBuffer.from(bytes.buffer, bytes.byteOffset, bytes.length).utf8Slice();
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  return NodeBuffer.concat(parts);
}

/** Returns a negative number, zero or a positive number if `a` sorts before, equal to or after `b` in byte order. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  if (length > ON_HEAP_BYTES) return NodeBuffer.compare(a, b);
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return (a[i] as number) < (b[i] as number) ? -1 : 1;
  return Math.sign(a.length - b.length);
}

/**
 * V8 keeps arrays up to this size in its heap, and native code must allocate to read them. Node 26.15 has aborted in
 * such a call, with "Lazy deopt after a fast API call with return value is unsupported".
 */
const ON_HEAP_BYTES = 64;

/** Returns the smallest key greater than `key`, at which a scan resumes. */
export function keyBehind(key: Uint8Array): Uint8Array {
  const behind = new Uint8Array(key.length + 1);
  behind.set(key);
  return behind;
}

/** Formats bytes as hexadecimal. */
export function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Small allocations share a buffer of this size, each aligned to eight bytes. */
const SHARED_BYTES = 32 * 1024;
const MAX_SMALL_BYTES = SHARED_BYTES / 8;

/**
 * Allocates uninitialized bytes. It returns a plain Uint8Array, because creating a Buffer takes six calls and a view of
 * one takes four, which is noticeable before the code is optimized.
 */
export const allocateBytes = byteAllocator();

/** Returns an `allocateBytes` with buffers of its own, for bytes that would keep unrelated ones in memory for long. */
export function byteAllocator(): (sizeBytes: number) => Uint8Array {
  let shared = new ArrayBuffer(0);
  let sharedEnd = SHARED_BYTES + 1;
  return (sizeBytes) => {
    if (sizeBytes > MAX_SMALL_BYTES) {
      const { buffer, byteOffset } = NodeBuffer.allocUnsafeSlow(sizeBytes);
      return new Uint8Array(buffer, byteOffset, sizeBytes);
    }
    if (sharedEnd + sizeBytes > SHARED_BYTES) {
      shared = new ArrayBuffer(SHARED_BYTES);
      sharedEnd = 0;
    }
    const start = sharedEnd;
    sharedEnd = (start + sizeBytes + 7) & ~7;
    return new Uint8Array(shared, start, sizeBytes);
  };
}

/**
 * Returns the end of the range of keys that start with `prefix`, by incrementing its last byte below 0xff. If there is
 * no such byte, returns a single zero byte, which etcd interprets as no upper bound.
 */
export function prefixEnd(prefix: string): string {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const code = prefix.charCodeAt(i);
    if (code < 0xff) return prefix.slice(0, i) + String.fromCharCode(code + 1);
  }
  return '\0';
}

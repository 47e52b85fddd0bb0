const HEX: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Random values, derived from a source of 32-bit numbers: the operating system (`nodeRandom`) or a seed (`Prng`). */
export class Random {
  readonly #uint32: () => number;

  /** `uint32` returns unsigned integers. */
  constructor(uint32: () => number) {
    this.#uint32 = uint32;
  }

  /** An unsigned 32-bit integer. */
  uint32(): number {
    return this.#uint32();
  }

  bytes(sizeBytes: number): Uint8Array {
    return Uint8Array.from({ length: sizeBytes }, () => this.#uint32() >>> 24);
  }

  /** Random bytes in hexadecimal. */
  hex(sizeBytes: number): string {
    return Array.from(this.bytes(sizeBytes), (byte) => HEX[byte]).join('');
  }

  /** True with the given probability. */
  chance(probability: number): boolean {
    return this.unit() < probability;
  }

  /** A number in [0, 1). */
  unit(): number {
    return this.#uint32() / 4294967296;
  }

  /** An integer in [low, high], both included. */
  between(low: number, high: number): number {
    return low + Math.floor(this.unit() * (high - low + 1));
  }

  /** One of `items`, which must not be empty. */
  pick<T>(items: readonly T[]): T {
    return items[this.between(0, items.length - 1)] as T;
  }

  /** An unsigned 64-bit integer. */
  uint64(): bigint {
    return (BigInt(this.#uint32()) << 32n) | BigInt(this.#uint32());
  }

  /** A random UUID (RFC 9562, version 4). */
  uuid(): string {
    const a = this.#uint32();
    const b = this.#uint32();
    const c = this.#uint32();
    const d = this.#uint32();
    const version = (b & 0xffff0fff) | 0x4000;
    const variant = (c & 0x3fffffff) | 0x80000000;
    return `${hex(a)}-${hex(version >>> 16, 2)}-${hex(version, 2)}-${hex(variant >>> 16, 2)}-${hex(variant, 2)}${hex(d)}`;
  }
}

/** The lowest `bytes` bytes of a number. */
function hex(value: number, bytes = 4): string {
  const low = `${HEX[(value >>> 8) & 255]}${HEX[value & 255]}`;
  return bytes === 2 ? low : `${HEX[value >>> 24]}${HEX[(value >>> 16) & 255]}${low}`;
}

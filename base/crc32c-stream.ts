import { allocateBytes } from './bytes.ts';
import { crc32c } from './crc32c.ts';

const BUFFER_BYTES = 128 * 1024;

/** The CRC-32C of many inputs in order. Short ones are joined first, because one long input is hashed much faster. */
export class Crc32cStream {
  readonly #joined = allocateBytes(BUFFER_BYTES);
  #joinedBytes = 0;
  #checksum = 0;

  add(bytes: Uint8Array): void {
    if (this.#joinedBytes + bytes.length > BUFFER_BYTES) this.#flush();
    if (bytes.length > BUFFER_BYTES) {
      this.#checksum = crc32c(bytes, this.#checksum);
      return;
    }
    this.#joined.set(bytes, this.#joinedBytes);
    this.#joinedBytes += bytes.length;
  }

  /** Returns the checksum of all inputs so far. */
  value(): number {
    this.#flush();
    return this.#checksum;
  }

  #flush(): void {
    this.#checksum = crc32c(this.#joined.subarray(0, this.#joinedBytes), this.#checksum);
    this.#joinedBytes = 0;
  }
}

import { crc32 } from 'node:zlib';
import { allocateBytes } from '../../base/bytes.ts';
import { type Clock, DiskError, type DiskFile } from '../../io/interfaces.ts';
import type { StoredBytes } from '../../storage/machine/machine.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';

/**
 * The checkpoint values that are still only in its unlinked file. Accessing one reads its piece synchronously. The rest
 * are loaded in the background, and then the file is closed. They were verified at startup, so a later mismatch or read
 * error is a disk failure and is as fatal as one in the log.
 */
export class StoredValues {
  readonly #file: DiskFile;
  readonly #path: string;
  #pieces: StoredPiece[] = [];
  #onFailure: (error: unknown) => void = () => undefined;
  #reading: Promise<void> | undefined;
  #isClosed = false;

  constructor(file: DiskFile, path: string) {
    this.#file = file;
    this.#path = path;
  }

  /** Registers a piece of the file. `checksum` is its CRC-32. */
  piece(offset: number, sizeBytes: number, checksum: number): StoredBytes {
    const piece = new StoredPiece(sizeBytes, {
      readNow: (into) => this.#checked(offset, into, checksum, this.#file.readIntoNow(offset, into)),
      read: async (into) => this.#checked(offset, into, checksum, await this.#file.readInto(offset, into)),
      onFailure: (error) => this.#onFailure(error),
    });
    if (sizeBytes > 0) this.#pieces.push(piece);
    return piece;
  }

  /** Slowly loads the remaining pieces and closes the file. `onFailure` is called for any piece that cannot be read. */
  readAll(clock: Clock, onFailure: (error: unknown) => void): void {
    this.#onFailure = onFailure;
    this.#reading ??= this.#readAll(clock).catch((error: unknown) => {
      if (!this.#isClosed) onFailure(error);
    });
  }

  /** Closes the file. Only values that are already in memory may be accessed afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reading;
    await this.#file.close();
  }

  async #readAll(clock: Clock): Promise<void> {
    for (const piece of this.#pieces) {
      if (this.#isClosed) return;
      if (!piece.isWanted) continue;
      await piece.read();
      await pause(clock, MEMBER_LIMITS.storedValuesPauseMs);
    }
    this.#pieces = [];
    if (!this.#isClosed) await this.#file.close();
  }

  #checked(offset: number, bytes: Uint8Array, checksum: number, length: number): void {
    if (length !== bytes.length || crc32(bytes) !== checksum)
      throw new DiskError('CORRUPT', this.#path, `the values at ${offset} were intact at startup and are now damaged`);
  }
}

/** Reads a piece into `into`. Errors: DiskError. */
interface PieceReader {
  readonly readNow: (into: Uint8Array) => void;
  readonly read: (into: Uint8Array) => Promise<void>;
  readonly onFailure: (error: unknown) => void;
}

class StoredPiece implements StoredBytes {
  readonly sizeBytes: number;
  readonly #reader: PieceReader;
  #bytes: Uint8Array | undefined;
  #isDropped = false;

  constructor(sizeBytes: number, reader: PieceReader) {
    this.sizeBytes = sizeBytes;
    this.#reader = reader;
  }

  /** Errors: DiskError, which is passed to `onFailure` first. */
  get bytes(): Uint8Array {
    return this.#bytes ?? this.#readNow();
  }

  get isWanted(): boolean {
    return this.#bytes === undefined && !this.#isDropped;
  }

  drop(): void {
    this.#isDropped = true;
    this.#bytes = undefined;
  }

  async read(): Promise<void> {
    const bytes = allocateBytes(this.sizeBytes);
    await this.#reader.read(bytes);
    if (this.isWanted) this.#bytes = bytes;
  }

  #readNow(): Uint8Array {
    const bytes = allocateBytes(this.sizeBytes);
    try {
      this.#reader.readNow(bytes);
    } catch (error) {
      this.#reader.onFailure(error);
      throw error;
    }
    if (!this.#isDropped) this.#bytes = bytes;
    return bytes;
  }
}

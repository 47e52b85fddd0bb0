import type { DiskFile } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';

/** The size of a member's log segment. Writes wrap around in it. */
const FILE_BYTES = 16 * 1024 * 1024;
/** The most that one write takes. */
const ZEROS = new Uint8Array(4 * 1024 * 1024);

/** A write-only log. Like a member's, it writes all pending entries with one durable write. */
export class BareLog {
  readonly #file: DiskFile;
  readonly #entryBytes: number;
  readonly #onWritten: (entries: number) => void;
  #at = 0;
  #waiting = 0;
  #isWriting = false;

  static async create(path: string, entryBytes: number, onWritten: (entries: number) => void): Promise<BareLog> {
    const file = await nodeDisk.open(path, 'create', { durableWrites: true });
    await file.allocate(FILE_BYTES);
    await file.sync();
    return new BareLog(file, entryBytes, onWritten);
  }

  private constructor(file: DiskFile, entryBytes: number, onWritten: (entries: number) => void) {
    this.#file = file;
    this.#entryBytes = entryBytes;
    this.#onWritten = onWritten;
  }

  push(entries: number): void {
    this.#waiting += entries;
    if (!this.#isWriting) void this.#write();
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting > 0) {
      const entries = Math.min(this.#waiting, Math.floor(ZEROS.length / this.#entryBytes));
      this.#waiting -= entries;
      const bytes = ZEROS.subarray(0, entries * this.#entryBytes);
      if (this.#at + bytes.length > FILE_BYTES) this.#at = 0;
      await this.#file.write(this.#at, [bytes], { durable: true, mayBlock: entries === 1 });
      this.#at += bytes.length;
      this.#onWritten(entries);
    }
    this.#isWriting = false;
  }
}

import { createReadStream, createWriteStream } from 'node:fs';
import { access, type FileHandle, mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';

export interface LogFileSettings {
  readonly path: string;
  /** The size at which the file is rotated; 0 disables rotation. */
  readonly maxBytes: number;
  /** The number of rotated files to keep; 0 keeps all. */
  readonly maxBackups: number;
  /** 0 means no limit. */
  readonly maxAgeMs: number;
  readonly isCompressed: boolean;
}

interface Waiting {
  readonly line: Buffer;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

const MODE = 0o600;
/** The largest single write: lines that arrive while the disk is busy are written together. */
const MAX_WRITE_BYTES = 1024 * 1024;

/**
 * A line-oriented file that is rotated to `NAME-2026-01-31T23-59-59.999.log` when it is full. Lines are written
 * atomically: if the disk fills up, a partial line is truncated.
 */
export class LogFile {
  readonly #settings: LogFileSettings;
  readonly #onError: (what: string, error: unknown) => void;
  readonly #waiting: Waiting[] = [];
  #handle: FileHandle | undefined;
  #sizeBytes = 0;
  /** Pipes and devices, such as /dev/stdout, cannot be rotated. */
  #isRegular = true;
  #writing: Promise<void> | undefined;
  #tidying: Promise<void> = Promise.resolve();

  private constructor(settings: LogFileSettings, onError: (what: string, error: unknown) => void) {
    this.#settings = settings;
    this.#onError = onError;
  }

  /** Opens the file, creating it and its directory if they are missing. Errors: file system errors. */
  static async open(settings: LogFileSettings, onError: (what: string, error: unknown) => void): Promise<LogFile> {
    const file = new LogFile(settings, onError);
    await mkdir(dirname(settings.path), { recursive: true, mode: 0o700 });
    await file.#open();
    file.#tidy();
    return file;
  }

  /**
   * Resolves when the line is written. Errors: those of the file system; a line that is larger than the file may be.
   */
  append(line: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ line, resolve, reject });
      this.#writing ??= this.#write();
    });
  }

  async close(): Promise<void> {
    await this.#writing;
    await this.#tidying;
    await this.#handle?.close();
    this.#handle = undefined;
  }

  async #write(): Promise<void> {
    await undefined; // so that the assignment of #writing comes first
    while (this.#waiting.length > 0) {
      const lines: Waiting[] = [];
      try {
        const handle = await this.#handleFor(this.#waiting[0]?.line.length ?? 0);
        lines.push(...this.#takeFitting());
        await this.#writeAll(handle, Buffer.concat(lines.map(({ line }) => line)));
        for (const { resolve } of lines) resolve();
      } catch (error) {
        if (lines.length === 0) lines.push(...this.#waiting.splice(0, 1));
        for (const { reject } of lines) reject(error);
      }
    }
    // Clear it synchronously, so that a later line starts a new write.
    this.#writing = undefined;
  }

  /** Returns the open file, rotating it first if the next line does not fit. */
  async #handleFor(lineBytes: number): Promise<FileHandle> {
    const { maxBytes } = this.#settings;
    if (maxBytes > 0 && lineBytes > maxBytes)
      throw new Error(`write length ${lineBytes} exceeds maximum file size ${maxBytes}`);
    const isFull = maxBytes > 0 && this.#sizeBytes + lineBytes > maxBytes;
    if (isFull && this.#isRegular && this.#sizeBytes > 0) await this.#rotate();
    return this.#handle ?? this.#open();
  }

  #takeFitting(): readonly Waiting[] {
    const { maxBytes } = this.#settings;
    const isBounded = maxBytes > 0 && this.#isRegular;
    const freeBytes = isBounded ? Math.min(MAX_WRITE_BYTES, maxBytes - this.#sizeBytes) : MAX_WRITE_BYTES;
    let bytes = 0;
    let count = 0;
    for (const { line } of this.#waiting) {
      if (count > 0 && bytes + line.length > freeBytes) break;
      bytes += line.length;
      count++;
    }
    return this.#waiting.splice(0, count);
  }

  async #writeAll(handle: FileHandle, bytes: Buffer): Promise<void> {
    let written = 0;
    try {
      while (written < bytes.length) written += (await handle.write(bytes, written)).bytesWritten;
    } catch (error) {
      if (written > 0) await handle.truncate(this.#sizeBytes).catch(() => undefined);
      throw error;
    }
    this.#sizeBytes += written;
  }

  async #open(): Promise<FileHandle> {
    this.#handle = await open(this.#settings.path, 'a', MODE);
    const stats = await this.#handle.stat();
    this.#sizeBytes = stats.size;
    this.#isRegular = stats.isFile();
    return this.#handle;
  }

  async #rotate(): Promise<void> {
    const { path } = this.#settings;
    await this.#handle?.close();
    this.#handle = undefined;
    let nowMs = Date.now();
    while (await exists(this.#backupPath(nowMs))) nowMs++;
    // Another program, such as logrotate, may have moved the file.
    if (await exists(path)) await rename(path, this.#backupPath(nowMs));
    await this.#open();
    this.#tidy();
  }

  #backupPath(ms: number): string {
    const extension = extname(this.#settings.path);
    const time = new Date(ms).toISOString().slice(0, -1).replaceAll(':', '-');
    return `${this.#settings.path.slice(0, -extension.length || undefined)}-${time}${extension}`;
  }

  /** Removes and compresses rotated files, one at a time, in the background. */
  #tidy(): void {
    this.#tidying = this.#tidying.then(() =>
      this.#tidyNow().catch((error: unknown) => this.#onError('old audit logs were not tidied up', error)),
    );
  }

  async #tidyNow(): Promise<void> {
    const { path, maxBackups, maxAgeMs, isCompressed } = this.#settings;
    const extension = extname(path);
    const stem = `${basename(path, extension)}-`;
    const backups = (await readdir(dirname(path)))
      .filter((name) => name.startsWith(stem) && (name.endsWith(extension) || name.endsWith(`${extension}.gz`)))
      .map((name) => ({ name, time: name.slice(stem.length, stem.length + '2026-01-31T23-59-59.999'.length) }))
      .filter(({ time }) => /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/.test(time));
    const times = [...new Set(backups.map(({ time }) => time))].sort().reverse();
    const kept = new Set(maxBackups === 0 ? times : times.slice(0, maxBackups));
    const oldest = new Date(maxAgeMs === 0 ? 0 : Date.now() - maxAgeMs).toISOString().slice(0, -1).replaceAll(':', '-');
    for (const { name, time } of backups) {
      const file = join(dirname(path), name);
      if (!kept.has(time) || time < oldest) await rm(file, { force: true });
      else if (isCompressed && !name.endsWith('.gz')) await compress(file);
    }
  }
}

/** A compression that a stopped server left unfinished starts again. */
async function compress(file: string): Promise<void> {
  await pipeline(createReadStream(file), createGzip(), createWriteStream(`${file}.gz`, { mode: MODE }));
  await rm(file, { force: true });
}

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

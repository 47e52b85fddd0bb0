/**
 * The interfaces through which a member reaches the operating system; the API server uses `Clock` and `Logger`.
 * `io/node` has the real implementations and `chaos/sim` the seeded ones, so that a whole cluster can run in one
 * process and be replayed. The source of random values is `base/random.ts`.
 */

/**
 * A source of time. `nowMs` is monotonic, for timeouts and leases. `wallMs` is calendar time, for display and
 * certificates.
 */
export interface Clock {
  nowMs(): number;
  wallMs(): number;
  /** Calls `fire` once after `delayMs`; the returned function cancels it. */
  after(delayMs: number, fire: () => void): () => void;
  /** Resolves after other work that is ready has had a turn. */
  turn(): Promise<void>;
  /** Keeps a clock that can skip time from doing so until a call to another program has ended. */
  holdFor?(call: Promise<unknown>): void;
  /** Calls `fire` once all settled promises have been handled, before any I/O. Needed to share the thread by cost. */
  afterMicrotasks?(fire: () => void): void;
  /** Returns the CPU time that the process has used. */
  cpuMs?(): number;
  /** Returns the job whose code is running, on a thread that jobs share. */
  job?(): Job | undefined;
}

/** A piece of work, such as a request, that runs in time slices and is charged for them. */
export interface Job {
  /** Whether its slice is in progress. That ends with any wait for a timer, a socket or other work. */
  readonly isRunning: boolean;
  /** Resolves at the start of its next slice. */
  nextSlice(): Promise<void>;
  /**
   * Calls `write` without a turn, unless the job's owner has done too much of that. `write` returns the number of bytes
   * that it wrote to a socket, or -1 if the work needs a slice. Reports whether the work is done.
   */
  runNow(write: () => number): boolean;
}

/** A structured log, with pino's order of arguments. */
export interface Logger {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export interface WriteOptions {
  readonly durable?: boolean;
}

/** An open file. Offsets and sizes are in bytes. Methods fail with DiskError, and with CLOSED after `close`. */
export interface DiskFile {
  /** Reads up to `sizeBytes`, or fewer at the end of the file. */
  read(offset: number, sizeBytes: number): Promise<Uint8Array>;
  /** Fills `into` from `offset` and returns the number of bytes read, which is smaller at the end of the file. */
  readInto(offset: number, into: Uint8Array): Promise<number>;
  /**
   * Writes the parts consecutively at `offset`. They are not durable before `sync`, unless `durable` is set: then they
   * are durable when this resolves, in a single system call if the file was opened with `durableWrites`, and must be
   * considered lost after a failure.
   */
  write(offset: number, parts: readonly Uint8Array[], options?: WriteOptions): Promise<void>;
  /** Makes all written data durable (fdatasync). After a failure, the data must be considered lost. */
  sync(): Promise<void>;
  /** Reserves space so that later writes do not change the file's size. */
  allocate(sizeBytes: number): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

/** The files of a data directory. Paths are absolute. Methods fail with DiskError. */
export interface Disk {
  /** Durably creates a directory and its missing parents. Does nothing if it exists. */
  makeDirectory(path: string): Promise<void>;
  /** Returns the sorted names in a directory. */
  list(path: string): Promise<readonly string[]>;
  exists(path: string): Promise<boolean>;
  /**
   * Opens a file. For `read` and `write` it must exist (NOT_FOUND), and for `create` it must not (EXISTS). Every mode
   * allows reading. `durableWrites` prepares for many durable writes, so that each costs one system call.
   */
  open(
    path: string,
    mode: 'read' | 'create' | 'write',
    options?: { readonly durableWrites?: boolean },
  ): Promise<DiskFile>;
  readFile(path: string): Promise<Uint8Array>;
  /** Durably replaces a file by writing a temporary one and renaming it. A crash leaves the old or the new content. */
  writeFileAtomically(path: string, content: Uint8Array): Promise<void>;
  /** Renames, replacing `to` if it exists. Like every name change, it is durable only after `syncDirectory`. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Removes a path recursively. Does nothing if it does not exist. */
  removeTree(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** Locks the directory for this process. Fails with LOCKED if another running process holds it. */
  lock(path: string): Promise<{ release(): Promise<void> }>;
}

/** Synchronous access to small files, such as keys and the files of settings. */
export interface FileReader {
  /** Errors: those of `readFileSync`. */
  read(path: string): Buffer;
  exists(path: string): boolean;
}

/** CORRUPT means that the data read differs from the data written. */
export type DiskErrorCode =
  | 'NOT_FOUND'
  | 'NOT_DIRECTORY'
  | 'EXISTS'
  | 'NO_SPACE'
  | 'IO'
  | 'LOCKED'
  | 'PERMISSION'
  | 'CLOSED'
  | 'CORRUPT';

/** A disk failure and the path at which it occurred. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: DiskErrorCode;
  readonly path: string;
  /** The message without the path. */
  readonly detail: string;
  constructor(code: DiskErrorCode, path: string, detail: string, options?: ErrorOptions) {
    super(`${path}: ${detail}`, options);
    this.detail = detail;
    this.code = code;
    this.path = path;
  }
}

/** A two-way stream of bytes between members. */
export interface Connection {
  readonly remote: string;
  /** Queues bytes. Returns false if more than `highWaterBytes` are queued; `onDrain` reports when to continue. */
  write(parts: readonly Uint8Array[]): boolean;
  close(): void;
  /** Sets the data listener. It may retain a chunk, because chunks are never reused. */
  onData(listener: (chunk: Uint8Array) => void): void;
  onDrain(listener: () => void): void;
  onClose(listener: (reason: string) => void): void;
}

export type NetworkErrorCode =
  | 'REFUSED'
  | 'TIMEOUT'
  | 'UNREACHABLE'
  | 'ADDRESS_IN_USE'
  | 'BAD_ADDRESS'
  /** The name service has answered that the name does not exist. */
  | 'NO_SUCH_NAME'
  | 'PERMISSION'
  | 'TLS'
  | 'IO';

/** A failure to listen or connect, and the address at which it occurred. */
export class NetworkError extends Error {
  override readonly name = 'NetworkError';
  readonly code: NetworkErrorCode;
  readonly address: string;
  constructor(code: NetworkErrorCode, address: string, detail: string) {
    super(`${address}: ${detail}`);
    this.code = code;
    this.address = address;
  }
}

/** Streams between members. Addresses are `host:port` (IPv6 in brackets). Errors are NetworkError. */
export interface Network {
  listen(
    address: string,
    accept: (connection: Connection) => void,
  ): Promise<{ readonly address: string; close(): Promise<void> }>;
  connect(address: string, options: { readonly timeoutMs: number }): Promise<Connection>;
}

/** Hashes passwords, which is deliberately slow, off the serving thread. Errors: PasswordsBusyError. */
export interface Passwords {
  /** Returns a bcrypt hash with `2^cost` rounds. Only the first 72 bytes of the password are used. */
  hash(password: string, cost: number): Promise<string>;
  /** Reports whether `hash` is a bcrypt hash of the password. A mismatch takes as long as a match. */
  matches(password: string, hash: string): Promise<boolean>;
}

/** Too many passwords are waiting to be hashed. */
export class PasswordsBusyError extends Error {
  override readonly name = 'PasswordsBusyError';
}

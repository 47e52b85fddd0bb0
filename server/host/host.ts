import type { KmsIo } from '../../apiserver/store/encryption/kms.ts';
import type { Archive } from '../../backup/archive.ts';
import type { Random } from '../../base/random.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { ArchiveUse } from '../../history/archive/open.ts';
import type { Clock, Disk, FileReader, Network } from '../../io/interfaces.ts';
import type { Ask } from '../../io/node/terminal.ts';
import type { Access } from '../../kube-client/access.ts';
import type { HttpRequest, HttpResponse } from '../../kube-client/connections.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { CallError } from '../process/connection.ts';

/** All that a master or one of its commands uses of its machine. `node.ts` has the real one, and `chaos/sim/life` another. */
export interface Host {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly files: FileReader;
  readonly network: Network;
  readonly environment: NodeJS.ProcessEnv;
  /** Returns a client of a store, which the caller closes. */
  connect(options: KvClientOptions): KvClient;
  /** Returns why a call to one of those endpoints has failed. */
  diagnose(error: unknown, options: KvClientOptions, endpoint: string): Promise<CallError>;
  /** Sends one HTTP request. Errors: NoResponse. */
  send(access: Access, request: HttpRequest): Promise<HttpResponse>;
  /** Calls a KMS plugin. Errors: those of gRPC. */
  readonly callKms: KmsIo['callKms'];
  /** Serves HTTPS with a self-signed certificate, until the returned function is called. */
  serve(address: { readonly host: string | undefined; readonly port: number }, respond: Responder): Promise<() => void>;
  /** Returns the addresses of a name; none if it does not resolve. */
  lookup(name: string): Promise<readonly string[]>;
  /** Returns undefined if the address is free, and the system's error code otherwise. */
  bindOnce(host: string, port: number): Promise<string | undefined>;
  /** Opens an archive without contacting it. The caller closes its store. */
  openArchive(settings: ArchiveSettings, use?: ArchiveUse): Archive;
  /** Returns the I/O interfaces for work on a stopped member's directory. */
  openStorage(): Promise<MemberIo>;
  /** Checks that the directory of a flag can be written or created. Errors: UsageError. */
  checkDirectory(flag: string, path: string): void;
  /** Runs `work` in a private directory, which is removed however the process ends. */
  withScratch<T>(work: (directory: string) => Promise<T>): Promise<T>;
  /** Copies a stopped member's directory, for a dry run. */
  copyStore(from: string, to: string): Promise<void>;
  /** Under root, gives a file to the owner of another path. */
  copyOwner(path: string, from: string): Promise<void>;
  /** Derives keys from a pre-shared token. It is deliberately slow. */
  stretchToken(token: string): Buffer;
  /** Whether standard output is a terminal. Otherwise it may be a log, which gets no secret. */
  readonly isTerminal: boolean;
  /** Returns a way to ask the user, if there is a terminal. */
  terminalUser(): Ask | undefined;
  /** Prints a line on standard output. */
  print(line: string): void;
  /** These two print a line on standard error. */
  printProgress(line: string): void;
  warn(line: string): void;
}

/** Returns the response to a GET request, or undefined if the server has none for that path. */
export type Responder = (path: string, authorization: string) => Pick<HttpResponse, 'status' | 'text'> | undefined;

import { setTimeout as pause } from 'node:timers/promises';
import { ADMIN_TOKEN } from '../../test/kit/kubernetes.ts';
import { poll } from '../../test/kit/wait.ts';
import { ApiConnection, type ApiTarget, type Method } from '../kube/api-connection.ts';
import { type Codec, JSON_CODEC } from '../kube/codecs.ts';

export const nodeName = (index: number): string => `node-${index}`;
export const tokenOf = (node: string): string => `the-token-of-${node}`;

export type ClientOptions = Partial<
  Pick<ApiTarget, 'token' | 'cert' | 'key' | 'drains' | 'handshakeTimeoutMs' | 'localAddress'>
>;

/** One connection to whichever master accepts it, as a client behind a load balancer has. */
export class Client {
  /** The number of connections that it has tried to open. */
  dials = 0;
  readonly #ports: readonly number[];
  readonly #options: ClientOptions;
  readonly #codec: Codec;
  #opening: Promise<ApiConnection | undefined> | undefined;

  constructor(
    ports: readonly number[],
    { codec = JSON_CODEC, ...options }: ClientOptions & { readonly codec?: Codec } = {},
  ) {
    this.#codec = codec;
    this.#ports = ports;
    this.#options = options;
  }

  /** Returns the open connection, a new one, or undefined if no master listens. */
  async connection(): Promise<ApiConnection | undefined> {
    const opening = (this.#opening ??= this.#open());
    const connection = await opening;
    if (connection !== undefined && !connection.isClosed && !connection.isDraining) return connection;
    if (this.#opening === opening) this.#opening = undefined;
    return connection === undefined ? undefined : this.connection();
  }

  /** The status is 0 if there was no response. */
  async send(method: Method, path: string, body?: object): Promise<{ status: number; bytes: Buffer }> {
    return (
      (await this.connection())?.exchange(method, path, body && this.#codec.encode(body)) ?? {
        status: 0,
        bytes: Buffer.alloc(0),
      }
    );
  }

  /** Reads a response of any size without keeping it, and returns its status. */
  async drain(path: string): Promise<number> {
    const connection = await this.connection();
    return connection === undefined ? 0 : new Promise((onEnd) => connection.request('GET', path, undefined, { onEnd }));
  }

  /** Returns undefined unless the request succeeds. */
  async read<T>(path: string): Promise<T | undefined> {
    const { status, bytes } = await this.send('GET', path);
    return status === 200 ? (this.#codec.decode(bytes) as T) : undefined;
  }

  /** Repeats the request while the server is unavailable. Errors: Error if the object is rejected, or after a time. */
  async create(path: string, object: object): Promise<void> {
    for (const endMs = performance.now() + CREATE_MS; ; await pause(RETRY_MS)) {
      const { status, bytes } = await this.send('POST', path, object);
      if (status === 201 || status === 409) return;
      // A server that has just started may reject requests until it has loaded the roles and namespaces.
      if (status === 400 || status === 422 || performance.now() > endMs)
        throw new Error(`POST ${path}: ${status} ${bytes}`);
    }
  }

  async close(): Promise<void> {
    (await this.#opening)?.close();
  }

  async #open(): Promise<ApiConnection | undefined> {
    const { type } = this.#codec;
    for (const port of this.#ports) {
      this.dials++;
      const connection = await ApiConnection.open({
        host: '127.0.0.1',
        port,
        token: this.#options.cert === undefined ? ADMIN_TOKEN : '',
        ...this.#options,
        accept: type,
        contentType: type,
      }).catch(() => undefined);
      if (connection !== undefined) return connection;
    }
    return undefined;
  }
}

const CREATE_MS = 600_000;
const RETRY_MS = 100;

/** Polls until `holds`. Returns the time at which it did, or undefined after `limitMs`. */
export function timeWhen(holds: () => Promise<boolean> | boolean, limitMs: number): Promise<number | undefined> {
  return poll(async () => (await holds()) && performance.now(), { timeoutMs: limitMs, everyMs: RETRY_MS });
}

import { type ChildProcess, spawn } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { connect, Server, Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CannotTest } from '../finding.ts';
import { type Isolation, namespaceFlags, SYSTEM_PATH } from './isolation.ts';
import { POD_LIMITS } from './limits.ts';
import { HOST_ROOT } from './root.ts';
import { splice } from './sockets.ts';

/** A request for a socket on the sandbox's loopback interface. The response is its `id`, with the socket if any. */
export interface SocketOrder {
  readonly id: number;
  readonly type: 'listen' | 'connect';
  readonly host: string;
  readonly port: number;
}

/** An address in the sandbox that leads to a port of this machine. */
export interface Forward extends Pick<SocketOrder, 'host' | 'port'> {
  readonly to: number;
}

export interface SandboxOptions {
  readonly isolation: Isolation;
  /** The directory that `createRoot` has prepared. */
  readonly root: string;
  readonly hostname: string;
  readonly address: string;
}

/** The Linux namespaces of one replica. Like the sandbox of a Pod, they outlast restarts of the program. */
export class Sandbox {
  readonly #options: SandboxOptions;
  readonly #holder: ChildProcess;
  readonly #closed: Promise<void>;
  readonly #pending = new Map<unknown, (handle?: unknown) => void>();
  readonly #servers: Server[] = [];
  readonly #started = this.#response(0);
  #lastId = 0;
  #errors = '';

  constructor(options: SandboxOptions) {
    const { isolation, root, hostname, address } = options;
    this.#options = options;
    const network = isolation === 'full' ? 'ip link set lo up; ip address add "$3" dev lo;' : '';
    const script = `${SYSTEM_PATH}; mount --rbind / "$1"; hostname "$2" || :; ${network} exec "$4" "$5"`;
    const main = fileURLToPath(new URL('./sandbox-main.js', import.meta.url));
    const shell = ['/bin/sh', '-ec', script, 'sh', join(root, HOST_ROOT), hostname, address, process.execPath, main];
    this.#holder = spawn('unshare', [...namespaceFlags(isolation), '--map-root-user', ...shell], {
      env: { PATH: process.env['PATH'] },
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    const noteError = (error: unknown): void => {
      this.#errors += String(error);
    };
    this.#holder.on('error', noteError).stderr?.on('data', noteError);
    this.#holder.on('message', (id, handle) => this.#pending.get(id)?.(handle));
    this.#closed = new Promise((resolve) => this.#holder.once('close', resolve)).then(() => {
      for (const respond of this.#pending.values()) respond();
    });
  }

  /** Waits for the namespaces, and listens in them. Errors: CannotTest. */
  async open(forwards: readonly Forward[]): Promise<void> {
    const failure = (): Error => new CannotTest("cannot create the program's namespaces", this.#errors.split('\n'));
    await this.#started;
    if (!this.#holder.connected) throw failure();
    for (const { to, ...address } of this.#options.isolation === 'full' ? forwards : []) {
      const server = await this.#order({ type: 'listen', ...address });
      if (!(server instanceof Server)) throw failure();
      server.on('error', () => undefined); // A failed accept affects only that client.
      this.#servers.push(server.on('connection', (client) => splice(client, connect(to, '127.0.0.1'))));
    }
  }

  /** Returns the command line that runs a command in the sandbox. */
  wrap(command: readonly string[], cwd: string): readonly string[] {
    const { pid } = this.#holder;
    const root = join(`/proc/${pid}/root`, realpathSync(this.#options.root));
    const places = [`--root=${root}`, `--wd=${join(root, HOST_ROOT, realpathSync(cwd))}`];
    const namespaces = [`--target=${pid}`, ...namespaceFlags(this.#options.isolation), '--preserve-credentials'];
    return ['nsenter', ...namespaces, ...places, '--', ...command];
  }

  /** Connects to a port in the sandbox. Returns undefined if nothing listens there. */
  async dial(port: number): Promise<Socket | undefined> {
    const socket = await this.#order({ type: 'connect', host: '127.0.0.1', port });
    return socket instanceof Socket ? socket : undefined;
  }

  async close(): Promise<void> {
    this.#holder.kill('SIGKILL');
    await this.#closed;
    for (const server of this.#servers) server.close();
  }

  async #order(order: Omit<SocketOrder, 'id'>): Promise<unknown> {
    if (!this.#holder.connected) return undefined;
    const id = ++this.#lastId;
    this.#holder.send({ id, ...order } satisfies SocketOrder);
    return this.#response(id);
  }

  #response(id: number): Promise<unknown> {
    const timer = setTimeout(() => this.#holder.kill('SIGKILL'), POD_LIMITS.setupMs);
    return new Promise((resolve) => this.#pending.set(id, resolve)).finally(() => {
      clearTimeout(timer);
      this.#pending.delete(id);
    });
  }
}

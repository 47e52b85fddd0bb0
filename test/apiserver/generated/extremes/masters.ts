import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { writeJson } from '../../../../apiserver/scheme/exact-json.ts';
import { freePorts } from '../../../../io/node/free-ports.ts';
import { KEELSON } from '../../../kit/cluster.ts';
import { familyOf } from '../../../kit/gauge.ts';
import { LOOPBACK } from '../../../kit/hosts.ts';
import { Machine } from '../../../kit/masters.ts';
import type { Running } from '../../../kit/process.ts';

/** A master that exceeds a cap ends the run. The deadlines allow for a busy machine. */
export const CAPS = { heapMegabytes: 2048, residentMegabytes: 3072, silenceMs: 30_000, waitMs: 120_000 } as const;

/** The user of `send`, in `system:masters`. */
export const ADMINISTRATOR = 'generator';

interface Reply {
  readonly code: number;
  readonly text: string;
}

/** What a run adds to the masters. */
export interface Setup {
  /** The `cli/main.js` of another build. */
  readonly program?: string | undefined;
  /** Default: 3. */
  readonly count?: number;
  /** Users of the token file. A name with the prefix `system:node:` is a node. */
  readonly users?: readonly string[];
  readonly flags?: readonly string[];
  readonly nodeOptions?: string;
}

/** A master and its ports. */
export interface Server {
  readonly process: Running;
  readonly port: number;
  readonly storePorts: { readonly client: number; readonly peer: number; readonly metrics: number };
}

/** Three masters on loopback, with simulated nodes, which are probed all the time. */
export class Masters {
  readonly kubeconfig: string;
  /** The most memory that a master had, and its longest time for a probe. */
  readonly peaks = { megabytes: 0, silenceMs: 0 };
  readonly #folder: string;
  readonly #token = randomUUID();
  readonly #setup: Setup;
  readonly #env: NodeJS.ProcessEnv;
  readonly #servers: (Server & { loggedLength: number })[] = [];
  readonly #programs: Running[] = [];
  readonly #serverErrors: string[] = [];
  readonly #ended = new AbortController();
  #agent: Agent | undefined;

  constructor(folder: string, setup: Setup = {}) {
    this.#setup = setup;
    this.#env = { NODE_OPTIONS: `--max-old-space-size=${CAPS.heapMegabytes} ${setup.nodeOptions ?? ''}` };
    this.#folder = folder;
    this.kubeconfig = join(folder, 'm0', 'kubeconfig');
  }

  get servers(): readonly Server[] {
    return this.#servers;
  }

  tokenOf(user: string): string {
    return `${this.#token}-${user}`;
  }

  async start(): Promise<void> {
    const { count = 3, users = [], flags = [], program } = this.#setup;
    const tokens = join(this.#folder, 'tokens');
    const groupOf = (user: string): string =>
      user === ADMINISTRATOR ? 'system:masters' : user.startsWith('system:node:') ? 'system:nodes' : 'users';
    const lines = [ADMINISTRATOR, ...users].map((user, i) => `${this.tokenOf(user)},${user},${i},${groupOf(user)}\n`);
    writeFileSync(tokens, lines.join(''));
    let founder: Machine | undefined;
    for (const name of ['m0', 'm1', 'm2'].slice(0, count)) {
      const machine = await Machine.onLoopback(join(this.#folder, name), { program, env: this.#env });
      const [metrics = 0] = await freePorts(1);
      founder ??= machine;
      const running = machine.launch([
        ...[...machine.argsWith(founder), `--name=${name}`, `--token-auth-file=${tokens}`],
        ...['--simulated-nodes=4', '--etcd-compaction-interval=30s', '--event-ttl=1m'],
        ...[`--listen-metrics-urls=http://127.0.0.1:${metrics}`, ...flags],
      ]);
      const { api, ...ports } = machine.ports;
      this.#programs.push(running);
      this.#servers.push({ process: running, port: api, storePorts: { ...ports, metrics }, loggedLength: 0 });
      await machine.untilReady();
    }
    this.#agent = new Agent({ keepAlive: true, ca: readFileSync(join(this.#folder, 'm0', 'pki', 'ca.crt')) });
    for (const [i, { process, port }] of this.#servers.entries())
      Promise.all([this.#probe(port), this.#watchMemory(process)]).catch((error: unknown) => {
        if (this.#ended.signal.aborted) return undefined;
        this.#ended.abort(new Error(`master ${i} stopped serving: ${error}\n${process.errors().slice(-2000)}`));
        return this.stop();
      });
  }

  /** Starts another `keelson` command, which stops with the masters. */
  launch(args: readonly string[]): Running {
    const running = LOOPBACK.start(process.execPath, [this.#setup.program ?? KEELSON, ...args], { env: this.#env });
    this.#programs.push(running);
    return running;
  }

  /** Ends the checks and the requests, and leaves the processes running. */
  endProbes(): void {
    this.#ended.abort();
    this.#agent?.destroy();
  }

  async stop(): Promise<void> {
    this.endProbes();
    await Promise.all(this.#programs.map((program) => program.stop('SIGKILL')));
  }

  /** Sends a request to the first master; a PATCH is a merge patch. Throws once any master has exceeded a cap. */
  async send(method: string, path: string, body?: object): Promise<Reply> {
    this.#ended.signal.throwIfAborted();
    const target = { port: this.#servers[0]?.port ?? 0, method, path, body };
    const reply = await this.#request(target, CAPS.waitMs).finally(() => this.#ended.signal.throwIfAborted());
    if (reply.code >= 500) this.#serverErrors.push(`${method} ${path}: ${reply.text}`);
    return reply;
  }

  /** Returns the warnings that the masters have logged, and their responses of 500 and above, since the last call. */
  takeErrors(): readonly string[] {
    const logged = this.#servers.flatMap((server) => {
      const news = server.process.errors().slice(server.loggedLength);
      server.loggedLength += news.length;
      return news.split('\n').filter((line) => line !== '' && !line.startsWith('{"level":"info"'));
    });
    return [...logged, ...this.#serverErrors.splice(0)];
  }

  async #probe(port: number): Promise<void> {
    for (let servedMs = performance.now(); !this.#ended.signal.aborted; await delay(200)) {
      const { code } = await this.#request(
        { port, method: 'GET', path: '/api/v1/namespaces/kube-system' },
        CAPS.silenceMs,
      );
      const silenceMs = Math.round(performance.now() - servedMs);
      if (code === 200) servedMs = performance.now();
      this.peaks.silenceMs = Math.max(this.peaks.silenceMs, silenceMs);
      if (silenceMs > CAPS.silenceMs) throw new Error(`status ${code} after ${silenceMs} ms`);
    }
  }

  async #watchMemory({ pid }: Running): Promise<void> {
    for (; !this.#ended.signal.aborted; await delay(200)) {
      const megabytes = Math.round(familyOf(pid).reduce((sum, one) => sum + residentKilobytes(one), 0) / 1024);
      this.peaks.megabytes = Math.max(this.peaks.megabytes, megabytes);
      if (megabytes > CAPS.residentMegabytes) throw new Error(`it has ${megabytes} MB`);
    }
  }

  #request(
    { body, ...target }: { port: number; method: string; path: string; body?: object | undefined },
    timeoutMs: number,
  ): Promise<Reply> {
    const type = target.method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = { authorization: `Bearer ${this.tokenOf(ADMINISTRATOR)}`, 'content-type': type };
    // A long list can cause a warning header for each item.
    const options = { ...target, host: '127.0.0.1', headers, agent: this.#agent, maxHeaderSize: 1 << 24 };
    return new Promise((resolve, reject) => {
      request({ ...options, signal: AbortSignal.timeout(timeoutMs) }, (response) => {
        readText(response).then((text) => resolve({ code: response.statusCode ?? 0, text }), reject);
      })
        .on('error', reject)
        .end(body && writeJson(body));
    });
  }
}

const residentKilobytes = (pid: number): number =>
  Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);

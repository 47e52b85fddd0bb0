import { messageOf } from '../../base/error-message.ts';
import type { Access } from '../../kube-client/access.ts';
import { Connections, type HttpResponse, NoResponse } from '../../kube-client/connections.ts';
import { API_SERVERS_SLICE, type Slice, serversIn } from '../../kube-client/endpoint-slice.ts';
import type { LearnFile } from './learn-file.ts';
import { LearnedServers } from './learned.ts';
import { BALANCE_LIMITS } from './limits.ts';
import { type CheckResult, Readiness } from './readiness.ts';
import type { Backend, Servers } from './servers.ts';

export interface MonitorOptions {
  /**
   * Returns the current credentials. Without them the checks are anonymous and do not verify certificates: they send
   * nothing secret, and clients verify the servers themselves.
   */
  readonly access?: () => Access;
  /** Adds the endpoints of the Service `kubernetes` to the given servers. */
  readonly learns?: boolean;
  /** Keeps the learned servers across restarts. */
  readonly file?: LearnFile | undefined;
  /** Called when a server becomes ready (`problem` is undefined) or has a new problem. */
  readonly onChange?: (url: string, problem: string | undefined) => void;
  /** Called when a server's connections are closed. */
  readonly onDrop?: (url: string, reason: string) => void;
  /** Called when learning fails for a new reason. */
  readonly onLearnFailure?: (problem: string) => void;
}

/** Keeps the list of servers and their readiness up to date. */
export class Monitor {
  readonly #servers: Servers;
  readonly #options: MonitorOptions;
  readonly #given: readonly string[];
  readonly #learned = new LearnedServers();
  readonly #connections: Connections;
  readonly #readiness: Readiness;
  readonly #timer = setInterval(() => this.#tick(), BALANCE_LIMITS.checkIntervalMs);
  #learnAtMs = 0;
  #learnProblem: string | undefined;
  #isClosed = false;

  constructor(servers: Servers, options: MonitorOptions) {
    this.#servers = servers;
    this.#options = options;
    this.#connections = new Connections(options.access ?? { isInsecure: true });
    this.#given = servers.all.map(({ url }) => url);
    if (options.file !== undefined) this.#add(options.file.known);
    this.#readiness = new Readiness(servers, {
      nowMs: () => performance.now(),
      request: (backend) => this.#check(backend),
      onChange: options.onChange,
      onDrop: options.onDrop,
    });
    this.#tick();
  }

  close(): void {
    this.#isClosed = true;
    this.#readiness.close();
    clearInterval(this.#timer);
    this.#connections.close();
  }

  #tick(): void {
    this.#readiness.checkAll();
    const source = this.#servers.all.find(({ isReady }) => isReady);
    if (this.#options.learns !== true || source === undefined || performance.now() < this.#learnAtMs) return;
    this.#learnAtMs = performance.now() + BALANCE_LIMITS.learnIntervalMs;
    void this.#learn(source);
  }

  async #check(backend: Backend): Promise<CheckResult> {
    try {
      return await this.#get(backend, '/readyz');
    } catch (error) {
      // A server that refuses connections may be shutting down, and still finishes its requests.
      return { failure: messageOf(error), isSilent: error instanceof NoResponse && error.code === 'ETIMEDOUT' };
    }
  }

  async #learn(source: Backend): Promise<void> {
    try {
      const { status, text } = await this.#get(source, API_SERVERS_SLICE);
      if (status !== 200) throw new Error(`reading the EndpointSlice default/kubernetes returned ${status}`);
      const listed = serversIn(JSON.parse(text) as Slice);
      if (listed.length > 0) this.#add(listed);
      this.#learnProblem = undefined;
    } catch (error) {
      if (!this.#isClosed && messageOf(error) !== this.#learnProblem) this.#options.onLearnFailure?.(messageOf(error));
      this.#learnProblem = messageOf(error);
    }
  }

  #add(listed: readonly string[]): void {
    const learned = this.#learned.update(listed, performance.now());
    this.#servers.replace([...this.#given, ...learned]);
    void this.#options.file?.save(learned);
  }

  #get({ url }: Backend, path: string): Promise<HttpResponse> {
    const { checkTimeoutMs: timeoutMs, maxAnswerBytes: maxBytes } = BALANCE_LIMITS;
    return this.#connections.send({ url: url + path, timeoutMs, maxBytes });
  }
}

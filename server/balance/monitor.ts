import { messageOf } from '../../base/error-message.ts';
import { READINESS_STREAM } from '../../base/readiness-stream.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { Access } from '../../kube-client/access.ts';
import { Connections, type HttpResponse } from '../../kube-client/connections.ts';
import { API_SERVERS_SLICE, type Slice, serversIn } from '../../kube-client/endpoint-slice.ts';
import type { HealthCall } from './health-link.ts';
import type { LearnFile } from './learn-file.ts';
import { LearnedServers } from './learned.ts';
import { BALANCE_LIMITS } from './limits.ts';
import { Readiness } from './readiness.ts';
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
    this.#readiness = new Readiness(servers, {
      clock: nodeClock,
      request: (backend, call) => this.#requestHealth(backend, call),
      onSlice: (slice) => void this.#learn(async () => slice, 2 * BALANCE_LIMITS.learnIntervalMs),
      onChange: options.onChange,
      onDrop: options.onDrop,
    });
    this.#add(options.file?.known ?? []);
  }

  close(): void {
    this.#isClosed = true;
    this.#readiness.close();
    clearInterval(this.#timer);
    this.#connections.close();
  }

  #tick(): void {
    const source = this.#servers.all.find(({ isReady }) => isReady);
    if (source !== undefined && performance.now() >= this.#learnAtMs)
      void this.#learn(() => this.#readSlice(source), BALANCE_LIMITS.learnIntervalMs);
  }

  #requestHealth({ url }: Backend, call: HealthCall): Promise<HttpResponse> {
    return this.#connections.send({
      ...call,
      url: `${url}/readyz`,
      accept: `${READINESS_STREAM}, application/json`,
      timeoutMs: BALANCE_LIMITS.streamMs,
      maxBytes: BALANCE_LIMITS.maxAnswerBytes,
      // Node would send a TCP probe after each quiet second.
      onResponse: (socket) => socket.setKeepAlive(false),
    });
  }

  /** Adds the servers of a slice, and requests none for `pauseMs`. */
  async #learn(read: () => Promise<Slice>, pauseMs: number): Promise<void> {
    if (this.#options.learns !== true) return;
    this.#learnAtMs = performance.now() + pauseMs;
    try {
      const listed = serversIn(await read());
      if (listed.length > 0 && !this.#isClosed) this.#add(listed);
      this.#learnProblem = undefined;
    } catch (error) {
      if (!this.#isClosed && messageOf(error) !== this.#learnProblem) this.#options.onLearnFailure?.(messageOf(error));
      this.#learnProblem = messageOf(error);
    }
  }

  #add(listed: readonly string[]): void {
    const learned = this.#learned.update(listed, performance.now());
    this.#servers.replace([...this.#given, ...learned]);
    this.#readiness.follow();
    void this.#options.file?.save(learned);
  }

  async #readSlice({ url }: Backend): Promise<Slice> {
    const { checkTimeoutMs: timeoutMs, maxAnswerBytes: maxBytes } = BALANCE_LIMITS;
    const { status, text } = await this.#connections.send({ url: url + API_SERVERS_SLICE, timeoutMs, maxBytes });
    if (status !== 200) throw new Error(`reading the EndpointSlice default/kubernetes returned ${status}`);
    return JSON.parse(text) as Slice;
  }
}

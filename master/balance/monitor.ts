import { isIP } from 'node:net';
import type { Access } from '../../kube/access.ts';
import { Connections, type HttpResponse, NoResponse } from '../../kube/connections.ts';
import { BALANCE_LIMITS } from './limits.ts';
import type { Backend, Servers } from './servers.ts';

export interface MonitorOptions {
  /**
   * Returns the current credentials. Without them the checks are anonymous and do not verify certificates: they send
   * nothing secret, and clients verify the servers themselves.
   */
  readonly access?: () => Access;
  /** Adds the endpoints of the Service `kubernetes` to the given servers. Needs `access`. */
  readonly learns?: boolean;
  /** Called when a server becomes ready (`problem` is undefined) or has a new problem. */
  readonly onChange?: (url: string, problem: string | undefined) => void;
  /** Called when learning fails for a new reason. */
  readonly onLearnFailure?: (problem: string) => void;
}

interface CheckState {
  isChecking: boolean;
  silent: number;
  problem: string | undefined;
  /** The start of the first of the consecutive checks in which the server could not read its store. */
  storeFailedMs?: number | undefined;
}

/** Keeps the list of servers and their readiness up to date. */
export class Monitor {
  readonly #servers: Servers;
  readonly #options: MonitorOptions;
  readonly #given: readonly string[];
  readonly #connections: Connections;
  readonly #states = new WeakMap<Backend, CheckState>();
  readonly #timer = setInterval(() => this.#tick(), BALANCE_LIMITS.checkIntervalMs);
  /** The start of the last check that found a server ready. */
  #readyMs = 0;
  #learnAtMs = 0;
  #learnProblem: string | undefined;
  #isClosed = false;

  constructor(servers: Servers, options: MonitorOptions) {
    this.#servers = servers;
    this.#options = options;
    this.#connections = new Connections(options.access ?? { isInsecure: true });
    this.#given = servers.all.map(({ url }) => url);
    this.#tick();
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#connections.close();
  }

  #tick(): void {
    for (const backend of this.#servers.all) void this.#check(backend);
    const source = this.#servers.all.find(({ isReady }) => isReady);
    if (this.#options.learns !== true || source === undefined || performance.now() < this.#learnAtMs) return;
    this.#learnAtMs = performance.now() + BALANCE_LIMITS.learnIntervalMs;
    void this.#learn(source);
  }

  async #check(backend: Backend): Promise<void> {
    const state = this.#states.get(backend) ?? { isChecking: false, silent: 0, problem: 'not checked yet' };
    this.#states.set(backend, state);
    if (state.isChecking) return;
    state.isChecking = true;
    let problem: string | undefined;
    const startMs = performance.now();
    // During an election no server is ready, and a check that starts after it succeeds.
    const othersHaveQuorum = this.#readyMs > (state.storeFailedMs ?? startMs);
    let isCutOff = false;
    try {
      const { status, text } = await this.#get(backend, '/readyz');
      const lacksStore = text.includes('[-]etcd failed');
      isCutOff = lacksStore && othersHaveQuorum;
      state.storeFailedMs = lacksStore ? (state.storeFailedMs ?? startMs) : undefined;
      if (status === 200) this.#readyMs = startMs;
      state.silent = 0;
      // A server that hides its readiness from the balancer is used as long as it answers.
      if (![200, 401, 403].includes(status)) problem = `/readyz returned ${status}`;
    } catch (error) {
      // A refused connection is not silence: a server that is shutting down still finishes its requests.
      state.silent = error instanceof NoResponse && error.code === 'ETIMEDOUT' ? state.silent + 1 : 0;
      problem = state.silent > 0 ? 'no answer' : textOf(error);
    }
    state.isChecking = false;
    if (this.#isClosed) return;
    backend.isReady = problem === undefined;
    if (problem !== state.problem) this.#options.onChange?.(backend.url, problem);
    state.problem = problem;
    // Watches on a frozen or unplugged server would otherwise stay silent until their clients give up, and requests
    // on one that is cut off from the store would wait for their timeout.
    if ((isCutOff || state.silent >= BALANCE_LIMITS.silentChecks) && this.#servers.all.some(({ isReady }) => isReady))
      for (const socket of backend.sockets) socket.destroy();
  }

  async #learn(source: Backend): Promise<void> {
    try {
      const { status, text } = await this.#get(
        source,
        '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes',
      );
      if (status !== 200) throw new Error(`reading the EndpointSlice default/kubernetes returned ${status}`);
      const learned = serversIn(JSON.parse(text) as Slice).slice(0, BALANCE_LIMITS.maxServers);
      if (learned.length > 0) this.#servers.replace([...this.#given, ...learned]);
      this.#learnProblem = undefined;
    } catch (error) {
      if (!this.#isClosed && textOf(error) !== this.#learnProblem) this.#options.onLearnFailure?.(textOf(error));
      this.#learnProblem = textOf(error);
    }
  }

  #get({ url }: Backend, path: string): Promise<HttpResponse> {
    const { checkTimeoutMs: timeoutMs, maxAnswerBytes: maxBytes } = BALANCE_LIMITS;
    return this.#connections.send({ url: url + path, timeoutMs, maxBytes });
  }
}

interface Slice {
  readonly ports?: readonly { readonly port?: number }[] | null;
  readonly endpoints?: readonly { readonly addresses?: readonly string[] }[] | null;
}

function serversIn({ ports, endpoints }: Slice): readonly string[] {
  const port = ports?.[0]?.port;
  if (!Number.isInteger(port)) return [];
  const addresses = (endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []).filter((ip) => isIP(ip) !== 0);
  return addresses.map((ip) => `https://${ip.includes(':') ? `[${ip}]` : ip}:${port}`);
}

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

import { Prng } from '../../../base/prng.ts';
import { READINESS_STREAM } from '../../../base/readiness-stream.ts';
import type { HealthCall, HealthResponse } from '../../../server/balance/health-link.ts';
import { BALANCE_LIMITS } from '../../../server/balance/limits.ts';
import { Readiness } from '../../../server/balance/readiness.ts';
import { type Backend, Servers } from '../../../server/balance/servers.ts';
import { SimTransport } from '../api-servers/transport.ts';
import type { ActiveRun } from '../sim-member.ts';
import type { World } from '../world.ts';
import type { SimMaster } from './master.ts';

/** A client's connection through the balancer. Like one of HTTP/2, it outlives failed requests. */
export interface Session {
  readonly url: string;
  readonly master: SimMaster;
  readonly run: ActiveRun;
  /** Aborted when the connection is closed. */
  readonly signal: AbortSignal;
  /** Reports whether it is open and has received no GOAWAY. */
  isUsable(): boolean;
  destroy(): void;
}

/** The single address: the production balancer's decisions, on simulated connections. It knows nothing of faults. */
export class SimAddress {
  readonly transport: SimTransport;
  readonly #world: World;
  readonly #masters: ReadonlyMap<string, SimMaster>;
  readonly #servers: Servers;

  constructor(world: World, masters: readonly SimMaster[]) {
    const { clock, prng } = world;
    this.#world = world;
    this.#masters = new Map(masters.map((master) => [master.member.name, master]));
    this.#servers = new Servers(masters.map(({ member }) => `https://${member.name}`));
    this.transport = new SimTransport(clock, new Prng(prng.uint32()), (host) => this.#masters.get(host));
    const readiness = new Readiness(this.#servers, {
      clock,
      request: (backend, call) => this.#requestHealth(backend, call),
      onChange: (url, problem) => world.note(() => `balancer: ${url}: ${problem ?? 'ready'}`),
    });
    readiness.follow();
  }

  get areAllReady(): boolean {
    return this.#servers.all.every(({ isReady }) => isReady);
  }

  /** Returns a function that gives one client its connection. The first is to `host`, so that every master has some. */
  createDialer(host: string): () => Promise<Session> {
    let session: Session | undefined;
    return async () => {
      if (session?.isUsable()) return session;
      const isFirst = session === undefined;
      session?.destroy();
      session = await this.#connect(this.#servers.candidates().filter((each) => !isFirst || each.host === host));
      return session;
    };
  }

  async #connect(candidates: readonly Backend[]): Promise<Session> {
    for (const backend of candidates) {
      const master = this.#masters.get(backend.host);
      const run = master?.member.running;
      if (master === undefined || run === undefined) continue;
      const handshake = master.member.awake().then(() => true);
      if (await Promise.race([handshake, this.#world.clock.sleep(BALANCE_LIMITS.firstAnswerMs)]))
        return openSession(backend, master, run);
    }
    await this.#world.clock.sleep(BALANCE_LIMITS.connectMs);
    return this.#connect(this.#servers.candidates());
  }

  async #requestHealth({ url }: Backend, { signal, onLine }: HealthCall): Promise<HealthResponse> {
    const timeoutMs = BALANCE_LIMITS.streamMs;
    const call = { method: 'GET', url: `${url}/readyz`, accept: READINESS_STREAM, timeoutMs, signal };
    const end = await this.transport.lines(call, onLine);
    if (end.type === 'failed') throw new Error(end.why);
    const { status, body } = end.type === 'refused' ? end : { status: 200, body: '' };
    return { status, text: body, headers: {} };
  }
}

function openSession({ url, sockets }: Backend, master: SimMaster, run: ActiveRun): Session {
  const closing = new AbortController();
  const { dismissals } = master;
  const session: Session = {
    url,
    master,
    run,
    signal: closing.signal,
    isUsable: () => !closing.signal.aborted && master.dismissals === dismissals,
    destroy: () => {
      sockets.delete(session);
      closing.abort();
    },
  };
  sockets.add(session);
  void run.died.then(session.destroy);
  return session;
}

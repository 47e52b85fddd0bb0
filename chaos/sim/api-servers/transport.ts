import type { ApiRequest } from '../../../apiserver/handlers/api-request.ts';
import type { Reply, Sink } from '../../../apiserver/handlers/reply.ts';
import { Cancellation, type CancelSignal } from '../../../base/cancel.ts';
import type { Prng } from '../../../base/prng.ts';
import type { HttpCall, HttpResult, StreamEnd, Transport } from '../../kubernetes/transport.ts';
import type { SimClock } from '../clock.ts';
import type { SimMember } from '../sim-member.ts';
import type { SimApiServer } from './server.ts';

/** The state of the API server at an address. `server` is undefined while it is not running. */
export interface Station {
  readonly member: Pick<SimMember, 'awake'>;
  readonly server: Reached | undefined;
}

interface Reached {
  readonly run: Pick<SimApiServer['run'], 'isOver' | 'died'>;
  readonly core: Pick<SimApiServer['core'], 'handle'>;
}

type SimResult = HttpResult & { readonly headers?: Reply['headers'] };
type StationAt = (address: string) => Station | undefined;

const LATENCY_MS = 2;
/** How long a client may take to read on when it has fallen behind. */
const SLOW_MS = 40;
const LOST = 'the connection broke';

/**
 * Hands requests to the handler chain of an API server, without a socket; a server that is dead or paused does not
 * respond.
 */
export class SimTransport implements Transport {
  readonly #clock: SimClock;
  readonly #prng: Prng;
  readonly #at: StationAt;

  constructor(clock: SimClock, prng: Prng, at: StationAt) {
    this.#clock = clock;
    this.#prng = prng;
    this.#at = at;
  }

  async exchange(call: HttpCall): Promise<SimResult> {
    const late: HttpResult = { type: 'failed', wasSent: true, why: `no answer within ${call.timeoutMs} ms` };
    return this.#within<SimResult>(call, late, async (gone) => {
      const found = await this.#ask(call, gone);
      if (found === undefined) return { type: 'failed', wasSent: false, why: 'the connection was refused' };
      const { reply, station } = found;
      if (reply === undefined) return { type: 'failed', wasSent: true, why: LOST };
      await this.#travel(station);
      // A list that the store fails to complete is cut off.
      const body = await textOf(reply).catch(() => undefined);
      if (body === undefined) return { type: 'failed', wasSent: true, why: LOST };
      return { type: 'answer', status: reply.status, body, headers: reply.headers };
    });
  }

  async lines(call: HttpCall, onLine: (line: string) => void): Promise<StreamEnd> {
    const late: StreamEnd = { type: 'failed', why: `not ended within ${call.timeoutMs} ms` };
    return this.#within(call, late, async (gone) => {
      const found = await this.#ask(call, gone);
      const reply = found?.reply;
      if (found === undefined || reply === undefined) return { type: 'failed', why: LOST };
      if (reply.type !== 'stream') return { type: 'refused', status: reply.status, body: await textOf(reply) };
      const ended = reply.run(this.#sink(gone, onLine)).then((): StreamEnd => ({ type: 'ended' }));
      const died = found.server.run.died.then((): StreamEnd => ({ type: 'failed', why: LOST }));
      return Promise.race([ended, died]);
    });
  }

  close(): void {
    // There is nothing to close.
  }

  /** Runs an exchange until its time is up or its client wants no more; the server then sees the client go. */
  #within<T>({ timeoutMs, signal }: HttpCall, late: T, run: (gone: CancelSignal) => Promise<T>): Promise<T> {
    const gone = new Cancellation();
    return new Promise((resolve, reject) => {
      const endEarly = (): void => done(late);
      const cancel = this.#clock.after(timeoutMs, endEarly);
      const done = (result: T): void => {
        cancel();
        signal?.removeEventListener('abort', endEarly);
        gone.abort();
        resolve(result);
      };
      signal?.addEventListener('abort', endEarly, { once: true });
      run(gone).then(done, reject);
    });
  }

  /** Returns undefined if nothing was sent, and no reply if the server died while serving the request. */
  async #ask(
    call: HttpCall,
    gone: CancelSignal,
  ): Promise<{ readonly reply: Reply | undefined; readonly station: Station; readonly server: Reached } | undefined> {
    const { host, pathname, search } = new URL(call.url);
    const station = this.#at(host);
    const server = station?.server;
    if (station === undefined || server === undefined || server.run.isOver) return undefined;
    await this.#travel(station);
    if (gone.aborted) return { reply: undefined, station, server };
    const reply = await Promise.race([server.core.handle(requestOf(call, pathname + search, gone)), server.run.died]);
    return { reply, station, server };
  }

  /** Simulates network latency. A paused process neither receives nor sends. */
  async #travel({ member }: Station): Promise<void> {
    await this.#clock.sleep(LATENCY_MS * this.#prng.unit());
    await member.awake();
  }

  /** Delivers complete lines. The client occasionally falls behind, and the server must wait for it. */
  #sink(closed: CancelSignal, onLine: (line: string) => void): Sink {
    let rest = '';
    const write = (chunk: Buffer): boolean => {
      if (closed.aborted) return true;
      rest += chunk.toString('utf8');
      const lines = rest.split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) onLine(line);
      return !this.#prng.chance(0.05);
    };
    return {
      closed,
      write,
      writeParts: (parts) => write(Buffer.concat(parts)),
      drained: () => this.#clock.sleep(SLOW_MS * this.#prng.unit()),
      destroy: () => undefined,
    };
  }
}

/** Returns a call as the administrator's request. */
export const requestOf = (
  { method, body = '', contentType, accept = 'application/json' }: HttpCall,
  url: string,
  signal: CancelSignal,
): ApiRequest => ({
  method,
  url,
  headers: { accept, 'content-type': contentType ?? 'application/json', 'user-agent': 'sim' },
  rawHeaders: [],
  clientCertificate: { commonName: 'admin', organizations: ['system:masters'], raw: new Uint8Array() },
  badCertificate: false,
  serverAddress: 'sim',
  clientAddress: '127.0.0.1',
  signal,
  body: async () => Buffer.from(body),
});

/** Returns the body of a reply that is no stream. */
export async function textOf(reply: Reply): Promise<string> {
  switch (reply.type) {
    case 'bytes':
      return reply.body.toString('utf8');
    case 'chunks': {
      const parts: Buffer[] = [];
      for await (const chunk of reply.chunks) parts.push(...chunk);
      return Buffer.concat(parts).toString('utf8');
    }
    case 'stream':
    case 'tunnel':
      return '';
  }
}

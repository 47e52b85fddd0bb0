import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { Inlet } from '../../../apiserver/accounts/inlet.ts';
import { leases } from '../../../apiserver/api/coordination/lease.ts';
import { FLOW_SCHEMAS, PRIORITY_LEVELS } from '../../../apiserver/api/flowcontrol/mandatory.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { chargedAnswers, chargedRequests } from '../../../apiserver/filters/accounts.ts';
import { chain, type Exchange, type Filter, type Handler } from '../../../apiserver/filters/exchange.ts';
import { Fairness } from '../../../apiserver/filters/fairness/fairness.ts';
import { priorityAndFairness } from '../../../apiserver/filters/fairness/filter.ts';
import { parseRequest } from '../../../apiserver/filters/request-info.ts';
import { textReply } from '../../../apiserver/handlers/reply.ts';
import { HandshakeQueue } from '../../../apiserver/http/handshake-queue.ts';
import type { UserInfo } from '../../../apiserver/request.ts';
import { Cancellation, whenAborted } from '../../../base/cancel.ts';
import type { Prng } from '../../../base/prng.ts';
import { resume } from '../../../io/pacer.ts';
import { sleep } from '../../../io/timers.ts';
import { Thread } from './thread.ts';

/** The time that each step takes on a busy master. Parsing and rejecting are a part of the input. */
export const COSTS_MS = { handshake: 5, input: 0.4, heartbeat: 3.6, list: 2.6 } as const;
export const INFORMERS = 3;
const STORE_MS = 5;

const named = <Spec>([name, spec]: readonly [string, Spec]) => ({
  apiVersion: '',
  kind: '',
  metadata: { name },
  spec,
  status: {},
});

const statusOfErrors: Filter = (exchange, next) =>
  next(exchange).catch((error: unknown) =>
    error instanceof ApiError ? textReply(error.code, '', { 'retry-after': '1' }) : Promise.reject(error),
  );

/** The real queues of an API server on a simulated thread. Its handlers only take time. */
export class BusyServer extends Thread {
  /** The time that it has spent on requests whose clients got a successful response. */
  usefulMs = 0;
  /** The further slices of 5 ms that each list needs. */
  listSlices = 0;
  readonly #onSecured = new WeakMap<object, () => void>();
  readonly #handshakes = new HandshakeQueue(
    this.plainClock,
    (socket) => {
      this.work(COSTS_MS.handshake);
      this.#onSecured.get(socket)?.();
    },
    this.accounts.arrivals,
  );
  readonly #handle: Handler;

  constructor() {
    super();
    const { accounts, plainClock: clock } = this;
    const fairness = new Fairness({ seats: 600, clock });
    fairness.configure([...FLOW_SCHEMAS].map(named), [...PRIORITY_LEVELS].map(named));
    const parts = { accounts, shortages: { memoryRejects: undefined }, fairness, clock, sizeOf: () => 0 };
    const filters = [chargedAnswers(parts), statusOfErrors, chargedRequests(parts), priorityAndFairness(parts)];
    this.#handle = chain(filters, async ({ info, charge, signal }) => {
      await resume(charge, Promise.resolve());
      this.work(costOf(info.verb) / 2);
      await resume(charge, sleep(clock, STORE_MS));
      this.work(costOf(info.verb) / 2);
      for (let i = 0; info.verb === 'list' && i < this.listSlices && !signal.aborted; i++)
        await charge?.nextSlice().then(() => this.work(5));
      return textReply(200, '');
    });
  }

  /** Returns a connection, or undefined after client-go's time for a handshake. */
  connect(remoteAddress: string): Promise<Inlet | undefined> {
    const socket = Object.assign(new PassThrough(), { remoteAddress });
    this.#handshakes.add(socket as unknown as Socket);
    socket.write('hello');
    return new Promise((resolve) => {
      const cancel = this.plainClock.after(10_000, () => resolve(void socket.destroy()));
      this.#onSecured.set(socket, () => {
        cancel();
        resolve(new Inlet(this.accounts));
      });
    });
  }

  /** Sends a request as client-go does: it repeats one after `Retry-After`, until the timeout. Reports its success. */
  async call({ user, inlet, method, url, timeoutMs }: Call): Promise<boolean> {
    const endMs = this.nowMs + timeoutMs;
    for (let attempt = 0; attempt <= 10 && this.nowMs < endMs; attempt++) {
      const signal = new Cancellation();
      const cancel = this.plainClock.after(endMs - this.nowMs, () => signal.abort());
      const [path = '', search] = url.split('?');
      const query = new URLSearchParams(search);
      const { info } = parseRequest(method, path, query);
      const request = { method, url, rawHeaders: [], headers: { 'content-length': '0' }, signal, inlet };
      const route = { type: 'objects', verb: info.verb, definition: leases };
      const exchange = { request, user, hasUser: true, info, query, route, signal, isLongRunning: false };
      const serve = async () => {
        await inlet.admit(200);
        this.work(COSTS_MS.input);
        return this.#handle(exchange as unknown as Exchange);
      };
      const reply = await Promise.race([
        serve(),
        new Promise<undefined>((resolve) => whenAborted(signal, () => resolve(undefined))),
      ]);
      cancel();
      signal.abort();
      if (reply === undefined) return false;
      if (reply.status === 200) {
        this.usefulMs += COSTS_MS.input + costOf(info.verb);
        return true;
      }
      await sleep(this.plainClock, Math.min(1_000 * Number(reply.headers['retry-after']), endMs - this.nowMs));
    }
    return false;
  }
}

const costOf = (verb: string): number => (verb === 'list' ? COSTS_MS.list : COSTS_MS.heartbeat);

interface Call {
  readonly user: UserInfo;
  readonly inlet: Inlet;
  readonly method: string;
  readonly url: string;
  readonly timeoutMs: number;
}

/** A client with the timeouts and backoffs of a kubelet. */
export class Kubelet {
  readonly user: UserInfo;
  /** The time between two renewals of its Lease. */
  periodMs = 10_000;
  renewedMs = Number.NEGATIVE_INFINITY;
  dials = 0;
  readonly #server: BusyServer;
  readonly #random: Prng;
  #connection: Promise<Inlet | undefined> | undefined;

  constructor(name: string, server: BusyServer, random: Prng) {
    this.user = { name: `system:node:${name}`, uid: '', groups: ['system:nodes', 'system:authenticated'], extra: {} };
    this.#server = server;
    this.#random = random;
  }

  /** Resolves after the next successful renewal. */
  async renew(): Promise<void> {
    const url = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/own?timeout=10s';
    await this.#retry({ method: 'PUT', url, timeoutMs: 10_000 }, { firstMs: 200, longestMs: 7_000 });
    this.renewedMs = this.#server.nowMs;
  }

  /** It ends when the thread is no longer run. */
  async keepRenewing(): Promise<never> {
    for (;;) {
      const sinceMs = this.#server.nowMs;
      await this.renew();
      await sleep(this.#server.plainClock, Math.max(0, sinceMs + this.periodMs - this.#server.nowMs));
    }
  }

  /** Resolves when each informer has its list. */
  async list(): Promise<void> {
    const request = { method: 'GET', url: '/api/v1/pods', timeoutMs: 60_000 };
    await Promise.all(
      Array.from({ length: INFORMERS }, () => this.#retry(request, { firstMs: 800, longestMs: 30_000 })),
    );
  }

  async #retry(
    request: Omit<Call, 'user' | 'inlet'>,
    { firstMs, longestMs }: Record<'firstMs' | 'longestMs', number>,
  ): Promise<void> {
    for (let pauseMs = firstMs; ; pauseMs = Math.min(2 * pauseMs, longestMs)) {
      const inlet = await (this.#connection ??= this.#dial());
      if (inlet !== undefined && (await this.#server.call({ ...request, inlet, user: this.user }))) return;
      await sleep(this.#server.plainClock, pauseMs * (1 + this.#random.unit()));
    }
  }

  async #dial(): Promise<Inlet | undefined> {
    this.dials++;
    const inlet = await this.#server.connect(this.user.name);
    if (inlet === undefined) this.#connection = undefined;
    return inlet;
  }
}

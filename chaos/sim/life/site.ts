/** What the machines of a simulated life share, and the calls between them. */

import { Prng } from '../../../base/prng.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { Access } from '../../../kube-client/access.ts';
import { type HttpRequest, type HttpResponse, NoResponse } from '../../../kube-client/connections.ts';
import type { HealthResponse } from '../../../server/balance/health-link.ts';
import { withTimeout } from '../../../server/host/wait.ts';
import { KmsServices } from '../../life/kms-services.ts';
import type { CallFault } from '../../life/lab.ts';
import type { World } from '../world.ts';
import { Buckets } from './buckets.ts';
import type { Process } from './process.ts';
import { type TlsSide, Verifier } from './tls.ts';

/** A port on which a process listens. */
export interface Listener {
  readonly process: Process;
  /** Undefined for a self-signed certificate. */
  readonly tls?: () => TlsSide;
  /** Set on a member's client port. */
  readonly store?: { readonly kv: KvClient; isServing(): boolean };
  /** Set on an API server's port. Returns its `/readyz`. */
  readonly readiness?: () => HealthResponse;
  respond(access: Access, request: HttpRequest): Promise<Pick<HttpResponse, 'status' | 'text'>>;
}

/** A process on the network. */
export interface Caller {
  readonly address: string;
  readonly process: Process;
  /** Set if it is part of the test, so that no fault may kill it. */
  readonly isSpared?: boolean;
}

const LATENCY_MS = 2;
const LONGEST_DELAY_MS = 25_000;
const AIMED_DELAY_MS = 40_000;

export class Site {
  readonly world: World;
  readonly prng: Prng;
  /** The clock of all machines. */
  readonly clock: Clock;
  readonly verifier: Verifier;
  /** By `address:port`. */
  readonly listeners = new Map<string, Listener>();
  /** How often each `address:port` was opened. */
  readonly openings = new Map<string, number>();
  readonly buckets: Buckets;
  /** The only CAs that another store of the API servers accepts, while nobody renews its files. */
  otherStoreCa: string | undefined;
  readonly kms = new KmsServices();
  disturbsSteps = false;
  /** The functions that await a fault in a call, by `fault address method`. */
  readonly aimedFaults = new Map<string, () => void>();
  /** When a fault last hit a process or the network. */
  disturbedMs = Number.NEGATIVE_INFINITY;
  /** When the last delayed call arrives. */
  delayedUntilMs = 0;
  wallOffsetMs = Date.UTC(2027, 0) - Date.UTC(2024, 0);

  constructor(world: World) {
    const { clock } = world;
    this.world = world;
    this.prng = new Prng(world.prng.uint32());
    this.clock = {
      nowMs: () => clock.nowMs(),
      wallMs: () => Math.floor(clock.wallMs() + this.wallOffsetMs),
      after: (delayMs, fire) => clock.after(delayMs, fire),
      turn: () => clock.turn(),
    };
    this.buckets = new Buckets(world, this.prng);
    this.verifier = new Verifier(this.clock);
  }

  /** Keys differ between the runs of a seed, so the trace omits what derives from them. */
  note(text: () => string): void {
    this.world.note(() => text().replace(/\b[0-9a-f]{24,}\b|(?<=sha256:)\w+|(?<=Bytes":)\d+/g, '…'));
  }

  /** Reports whether a script has asked for this fault in this call, which it gets once. */
  takeAimedFault(fault: CallFault, address: string, method: string): boolean {
    const key = `${fault} ${address} ${method}`;
    this.aimedFaults.get(key)?.();
    if (!this.aimedFaults.delete(key)) return false;
    this.note(() => `! ${fault} of ${method} at ${address}`);
    this.disturbedMs = this.clock.nowMs();
    return true;
  }

  /** Returns how long the network holds up a call. */
  drawDelayMs({ isAimed }: { readonly isAimed: boolean }): number {
    const delayMs = isAimed ? AIMED_DELAY_MS : LONGEST_DELAY_MS * this.prng.unit();
    this.delayedUntilMs = Math.max(this.delayedUntilMs, this.clock.nowMs() + delayMs);
    return delayMs;
  }

  /** Returns the function that closes the port. The end of the process does that too. */
  listen(address: string, listener: Listener): () => void {
    const close = (): void => void (this.listeners.get(address) === listener && this.listeners.delete(address));
    this.listeners.set(address, listener);
    this.openings.set(address, (this.openings.get(address) ?? 0) + 1);
    listener.process.onExit(close);
    return close;
  }

  /** Returns the listener at a URL, or why the connection fails: `undefined` if nothing comes back. */
  dial({ address }: Caller, url: string, client: Access): Listener | string | undefined {
    const { host, hostname } = new URL(url);
    const listener = this.listeners.get(host);
    if (!this.world.network.isOpen(address, hostname)) return undefined;
    if (listener === undefined) return `connect ECONNREFUSED ${host}`;
    const [{ cert = '', ca = '' }, server] = [client, listener.tls?.() ?? { cert: '', ca: '' }];
    if (listener.store !== undefined) return this.verifier.shakeHands({ cert, ca }, server) ?? listener;
    return (!client.isInsecure && this.verifier.findFault(server.cert, ca)) || listener;
  }

  /** Implements `Host.send`. */
  async send(caller: Caller, access: Access, request: HttpRequest): Promise<HttpResponse> {
    const listener = this.dial(caller, request.url, access);
    const fail = (message: string, code: string): never => {
      throw new NoResponse({ message, code }, true);
    };
    if (typeof listener === 'string') return fail(listener, /ECONN\w+/.exec(listener)?.[0] ?? 'CERT');
    const response = await this.exchange(caller, listener, {
      timeoutMs: request.timeoutMs,
      work: ({ respond }) => respond(access, request),
      fail: (isTimeout) => (isTimeout ? fail('no response', 'ETIMEDOUT') : fail('socket hang up', 'ECONNRESET')),
    });
    return {
      ...response,
      headers: { date: new Date(this.clock.wallMs()).toUTCString() },
      localAddress: caller.address,
    };
  }

  /** Runs `work` in the listener's process, after `delayMs` on the way. It arrives even if the caller has ended. */
  exchange<T>(
    { process: { clock } }: Caller,
    listener: Listener | undefined,
    call: {
      readonly timeoutMs: number;
      readonly delayMs?: number;
      work(listener: Listener): Promise<T>;
      fail(isTimeout: boolean): never;
    },
  ): Promise<T> {
    const response = new Promise<T>((resolve) => {
      const cancel = listener?.process.onExit(() => resolve(sleep(clock, 1).then(() => call.fail(false))));
      listener?.process.clock.after(call.delayMs ?? LATENCY_MS * this.prng.unit(), () => {
        const done = call.work(listener);
        const respond = (): unknown => clock.after(0, () => resolve(done.finally(cancel)));
        done.then(respond, respond);
      });
    });
    return withTimeout(clock, call.timeoutMs, response, () => call.fail(true));
  }
}

import { sleep } from '../../../io/timers.ts';
import type { ProgressClient, ProgressKind, Span } from '../../checkers/progress.ts';
import type { MemberClient } from '../sim-member.ts';
import type { World } from '../world.ts';
import type { Session, SimAddress } from './address.ts';

/** Source: the kubelet's timeout for its heartbeats. */
export const TIMEOUT_MS = 10_000;
export const RETRY_MS = 250;

/** Where a client starts. */
export interface Origin {
  readonly world: World;
  readonly address: SimAddress;
  readonly host: string;
}

/** A client of the single address. It sends one request at a time, and never leaves a connection by itself. */
export class AddressClient implements ProgressClient {
  readonly name: string;
  readonly kind: ProgressKind;
  readonly successes: Span[] = [];
  readonly origin: Origin;
  readonly dial: () => Promise<Session>;

  constructor(kind: ProgressKind, origin: Origin) {
    this.name = origin.host;
    this.kind = kind;
    this.origin = origin;
    this.dial = origin.address.createDialer(origin.host);
  }

  get nowMs(): number {
    return this.origin.world.clock.nowMs();
  }

  /** Records a success that ends now. */
  record(startMs: number): void {
    this.successes.push({ startMs, endMs: this.nowMs });
  }

  /** Repeats an operation until the run is over, and records those that return true. */
  async repeat(pauseMs: number, operate: (startMs: number) => Promise<boolean>): Promise<void> {
    const { world } = this.origin;
    while (!world.isOver) {
      const startMs = this.nowMs;
      const isDone = await operate(startMs);
      if (isDone) this.record(startMs);
      await world.clock.sleep(isDone ? pauseMs : RETRY_MS);
    }
  }

  /** Sends a request to the Kubernetes API. The status is 0 without a response. */
  async send(method: string, path: string, content?: object): Promise<{ status: number; body: string }> {
    const { url, signal } = await this.dial();
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const body = content === undefined ? '' : JSON.stringify(content);
    const call = { method, url: url + path, body, contentType, signal, timeoutMs: TIMEOUT_MS };
    const result = await this.origin.address.transport.exchange(call);
    return result.type === 'answer' ? result : { status: 0, body: '' };
  }

  /** Calls the store on the master of its connection. Returns undefined if that fails. */
  async call<T>(request: (kv: MemberClient) => Promise<T>): Promise<T | undefined> {
    const { master, run, signal } = await this.dial();
    const answered = new AbortController();
    const response = master.member.awake().then(() => request(run.client));
    const end = (): void => answered.abort();
    signal.addEventListener('abort', end);
    const timeout = sleep(this.origin.world.clock, TIMEOUT_MS, answered.signal).then(() => undefined);
    const result = await Promise.race([response.catch(() => undefined), timeout]);
    signal.removeEventListener('abort', end);
    end();
    return result;
  }
}

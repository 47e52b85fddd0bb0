import { setMaxListeners } from 'node:events';
import { connect } from 'node:net';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { ClusterObjects, ServicePort } from '../../api/cluster-objects.ts';
import { isGlobalUnicast } from '../../api/core/workload-address.ts';
import { networkErrorText } from '../../webhooks/network-error.ts';
import { authorityOf, type Endpoint, endpointOf } from './service-endpoint.ts';

const LIMITS = {
  /** Services that are probed at one time. Failures of further ones are ignored. */
  services: 16,
  connectMs: 5_000,
  intervalMs: 10_000,
  /** A Service that has not been called for this long is no longer probed. */
  unusedMs: 3_600_000,
} as const;

/** A Service whose ready endpoint this machine cannot reach. */
export interface MissingRoute {
  /** `namespace/name`. */
  readonly service: string;
  readonly reason: string;
}

interface Suspect {
  calledMs: number;
  reason?: string | undefined;
}

/**
 * Distinguishes a missing route to Pods from a broken webhook or aggregated server. After a failed call, it connects to
 * the Service's endpoints until one accepts or refuses. While calls succeed, it sends nothing.
 */
export class RouteMonitor {
  readonly #objects: ClusterObjects;
  readonly #clock: Clock;
  readonly #probe: typeof probeRoute;
  readonly #suspects = new Map<string, Suspect>();
  readonly #stop = new AbortController();

  constructor(objects: ClusterObjects, clock: Clock, probe = probeRoute) {
    this.#objects = objects;
    this.#clock = clock;
    this.#probe = probe;
    setMaxListeners(LIMITS.services, this.#stop.signal);
  }

  get missing(): readonly MissingRoute[] {
    return [...this.#suspects].flatMap(([service, { reason }]) => (reason === undefined ? [] : { service, reason }));
  }

  /** Called after a failed call to a Service. */
  suspect(service: ServicePort): void {
    const name = `${service.namespace}/${service.name}`;
    const known = this.#suspects.get(name);
    if (known !== undefined) known.calledMs = this.#clock.nowMs();
    if (known !== undefined || this.#suspects.size >= LIMITS.services) return;
    const suspect = { calledMs: this.#clock.nowMs() };
    this.#suspects.set(name, suspect);
    void this.#follow(service, suspect).finally(() => this.#suspects.delete(name));
  }

  close(): void {
    this.#stop.abort();
  }

  async #follow(service: ServicePort, suspect: Suspect): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted && this.#clock.nowMs() - suspect.calledMs < LIMITS.unusedMs) {
      const endpoint = await endpointOf(service, this.#objects).catch(() => undefined);
      if (endpoint === undefined || !isGlobalUnicast(endpoint.host)) return;
      suspect.reason = await this.#probe(endpoint).catch(() => undefined);
      await sleep(this.#clock, LIMITS.intervalMs, signal);
      if (suspect.reason === undefined) return;
    }
  }
}

/** Returns why packets do not reach an endpoint. A refused connection proves that they do. */
function probeRoute({ host, port }: Endpoint): Promise<string | undefined> {
  const authority = authorityOf({ host, port });
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: LIMITS.connectMs }).unref();
    const end = (reason?: string): void => {
      socket.destroy();
      resolve(reason);
    };
    socket.on('connect', end).on('timeout', () => end(`dial tcp ${authority}: i/o timeout`));
    socket.on('error', (error: NodeJS.ErrnoException) =>
      end(error.code?.endsWith('UNREACH') ? networkErrorText(error, authority) : undefined),
    );
  });
}

import { FIRST } from '../master/state/generation/generation.ts';
import type { GenerationLabel } from './headers.ts';

/** One API server behind the balancer. */
export interface Backend {
  /** `https://HOST:PORT`. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
  /** The balancer's connections to it. */
  readonly sockets: Set<{ destroy(): void }>;
  isReady: boolean;
  /** The generation that it last reported. It stays while the server is down. */
  generation: GenerationLabel;
}

/** The API servers of a balancer, and the order in which a new connection tries them. */
export class Servers {
  /** The only generation that gets clients. `Readiness` chooses it. */
  generation: GenerationLabel = FIRST;
  #backends: readonly Backend[] = [];
  #turn: number;

  /** The balancers of a cluster need different values of `firstTurn`, or all kubelets would choose the same master. */
  constructor(urls: readonly string[], { firstTurn = 0 } = {}) {
    this.#turn = firstTurn;
    this.replace(urls);
  }

  get all(): readonly Backend[] {
    return this.#backends;
  }

  /** Sets the list. Known servers keep their state, and connections to removed ones stay open. */
  replace(urls: readonly string[]): void {
    const origins = new Set(urls.map((url) => new URL(url).origin));
    this.#backends = [...origins].map((url) => this.#backends.find((known) => known.url === url) ?? backendOf(url));
  }

  setReady(url: string, isReady: boolean): void {
    for (const backend of this.#backends) if (backend.url === url) backend.isReady = isReady;
  }

  /**
   * Returns the ready servers, those with the fewest connections first, and then the others: when none is ready, an API
   * server's error is more useful than a closed connection. Servers of other generations are left out.
   */
  candidates(): readonly Backend[] {
    const { id } = this.generation;
    const backends = this.#backends.filter(({ generation }) => generation.id === id);
    const turn = this.#turn++;
    return [true, false].flatMap((isReady) => {
      const alike = backends.filter((backend) => backend.isReady === isReady);
      const first = turn % Math.max(1, alike.length);
      return [...alike.slice(first), ...alike.slice(0, first)].sort((a, b) => a.sockets.size - b.sockets.size);
    });
  }
}

function backendOf(url: string): Backend {
  const { hostname, port } = new URL(url);
  return {
    url,
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port || 443),
    sockets: new Set(),
    isReady: false,
    generation: FIRST,
  };
}

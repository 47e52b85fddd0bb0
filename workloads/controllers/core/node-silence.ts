import { type Lease, lease as leaseShape } from '../../../apiserver/api/coordination/lease.ts';
import type { EncodedObject } from '../../../apiserver/controller-api/informer.ts';
import type { Watch } from '../../../apiserver/controller-api/watches.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import type { NodeSettings } from '../../node-settings.ts';

const LEASES = 'kube-node-lease';

interface Heard {
  atMs: number;
  /** The heartbeat in the node's status; undefined until it has reported one. */
  beat: string | undefined;
  /** Whether the missing heartbeat has been noticed. */
  isMissed: boolean;
}

/**
 * Tracks each node's last heartbeat, from its lease or its status. It uses local time, so node clocks need not agree. A
 * lease renewal only updates a map entry and triggers no work on the node, because thousands are renewed every few
 * seconds.
 */
export class NodeSilence {
  readonly #clock: Clock;
  readonly #settings: NodeSettings;
  readonly #heard = new Map<string, Heard>();

  constructor(clock: Clock, settings: NodeSettings) {
    this.#clock = clock;
    this.#settings = settings;
  }

  /** How many nodes are known. */
  get size(): number {
    return this.#heard.size;
  }

  knows(name: string): boolean {
    return this.#heard.has(name);
  }

  /** Records the heartbeat in a node's status, and reports whether the node has been silent for too long. */
  isSilent(name: string, beat: string | undefined): boolean {
    const last = this.#heard.get(name);
    if (last === undefined) this.#heard.set(name, { atMs: this.#clock.nowMs(), beat, isMissed: false });
    else if (last.beat !== beat) {
      last.beat = beat;
      hear(last, this.#clock.nowMs());
    } else return this.#clock.nowMs() - last.atMs >= this.#graceMs(last);
    return false;
  }

  forget(name: string): void {
    this.#heard.delete(name);
  }

  forgetAll(): void {
    this.#heard.clear();
  }

  /** Follows the leases of nodes, and wakes a node when it has been silent for too long. */
  readonly watch: Watch = (caches) => {
    const cache = caches.of(leaseShape)?.cache;
    if (cache === undefined) return undefined;
    return {
      ready: () => cache.ready(),
      start: (add) => {
        const stop = cache.subscribe((events) => {
          const nowMs = this.#clock.nowMs();
          for (const { type, object, previous } of events) {
            if (object.namespace !== LEASES || type === 'DELETED') continue;
            const last = this.#heard.get(object.name);
            if (last !== undefined && (previous === undefined || renewalOf(previous) !== renewalOf(object)))
              hear(last, nowMs);
          }
        });
        let cancel = (): void => undefined;
        const look = (): void => {
          const { silent, nextMs } = this.#look();
          for (const name of silent) add({ namespace: '', name });
          cancel = this.#clock.after(nextMs, look);
        };
        look();
        return () => {
          stop();
          cancel();
        };
      },
    };
  };

  #graceMs({ beat }: Heard): number {
    return beat === undefined ? this.#settings.startupGraceMs : this.#settings.graceMs;
  }

  /** Returns the nodes that have become silent, and when the next one can be. */
  #look(): { readonly silent: readonly string[]; readonly nextMs: number } {
    const silent: string[] = [];
    let nextMs = Math.min(this.#settings.graceMs, this.#settings.startupGraceMs);
    const nowMs = this.#clock.nowMs();
    for (const [name, heard] of this.#heard) {
      if (heard.isMissed) continue;
      const leftMs = heard.atMs + this.#graceMs(heard) - nowMs;
      if (leftMs > 0) nextMs = Math.min(nextMs, leftMs);
      else {
        heard.isMissed = true;
        silent.push(name);
      }
    }
    return { silent, nextMs: Math.max(nextMs, WORKLOAD_LIMITS.silenceLookMs) };
  }
}

function hear(last: Heard, atMs: number): void {
  last.atMs = atMs;
  last.isMissed = false;
}

const renewalOf = (lease: EncodedObject): Lease['spec']['renewTime'] => (lease.object() as Lease).spec.renewTime;

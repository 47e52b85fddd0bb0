import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { ClusterView } from './cluster-view.ts';

/** The node of a Pod that waits for its volumes or devices. */
export interface Hold {
  readonly nodeName: string;
  readonly sinceMs: number;
}

/**
 * The Pods that count on a node while their claims are bound for it. Otherwise another Pod could take their place, and
 * leave them with volumes on a node where they do not fit. Source: pkg/scheduler volumebinding, Reserve and PreBind.
 */
export class Holds {
  readonly #view: ClusterView;
  readonly #onFreed: () => void;
  readonly #holds = new Map<string | undefined, Hold>();

  constructor(view: ClusterView, onFreed: () => void) {
    this.#view = view;
    this.#onFreed = onFreed;
  }

  add(pod: Pod, hold: Hold): void {
    this.#holds.set(pod.metadata.uid, hold);
    this.#view.nominate(pod, undefined);
    this.#view.place(pod, hold.nodeName);
  }

  /** Removes and returns a Pod's hold without waking other Pods, for an attempt that may choose the node again. */
  take(pod: Pod): Hold | undefined {
    const hold = this.#holds.get(pod.metadata.uid);
    if (this.#holds.delete(pod.metadata.uid) && !pod.spec.nodeName) this.#view.release(pod);
    return hold;
  }

  /** Leaves the Pod's place to others. */
  release(pod: Pod): void {
    if (this.take(pod) !== undefined) this.#onFreed();
  }
}

import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Key } from '../../../apiserver/controller-api/watches.ts';
import type { LabelSelector } from '../../../apiserver/selectors/label-selector.ts';
import type { Pacer } from '../../../io/pacer.ts';

/** The selectors of the autoscalers' targets. Two autoscalers that share a Pod would undo each other's changes. */
export class TargetSelectors {
  readonly #byNamespace = new Map<string, Map<string, LabelSelector>>();

  set({ namespace, name }: Key, selector: LabelSelector): void {
    this.#byNamespace.set(namespace, (this.#byNamespace.get(namespace) ?? new Map()).set(name, selector));
  }

  delete({ namespace, name }: Key): void {
    const selectors = this.#byNamespace.get(namespace);
    if (selectors?.delete(name) && selectors.size === 0) this.#byNamespace.delete(namespace);
  }

  clear(): void {
    this.#byNamespace.clear();
  }

  /** Returns the name of another autoscaler that selects one of `pods`. */
  async findRival({ namespace, name }: Key, pods: readonly Pod[], pacer: Pacer): Promise<string | undefined> {
    for (const [other, selector] of this.#byNamespace.get(namespace) ?? []) {
      if (other !== name && pods.some(({ metadata }) => selector.matches(metadata.labels ?? {}))) return other;
      if (pacer.isDue()) await pacer.pause();
    }
    return undefined;
  }
}

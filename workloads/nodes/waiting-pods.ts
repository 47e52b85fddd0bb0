import { type Key, keyText, textKey } from '../../apiserver/controller-api/watches.ts';

/** Pods that wait for a change of another object. Each waits for one topic, such as its namespace or its node. */
export class WaitingPods {
  readonly #topics = new Map<string, string>();
  readonly #pods = new Map<string, Set<string>>();

  add(key: Key, topic: string): void {
    this.remove(key);
    this.#topics.set(keyText(key), topic);
    this.#pods.set(topic, (this.#pods.get(topic) ?? new Set<string>()).add(keyText(key)));
  }

  remove(key: Key): void {
    const topic = this.#topics.get(keyText(key));
    if (topic === undefined) return;
    this.#topics.delete(keyText(key));
    const pods = this.#pods.get(topic);
    pods?.delete(keyText(key));
    if (pods?.size === 0) this.#pods.delete(topic);
  }

  of(topic: string): readonly Key[] {
    return [...(this.#pods.get(topic) ?? [])].map(textKey);
  }
}

import { ALL_KINDS, type Body, type Kind } from './kinds.ts';
import { normalize } from './normalize.ts';

/** The objects of one scenario in one cluster. */
export class State {
  readonly namespace: string;
  /** The number of changes so far. */
  changes = 0;
  readonly #objects = new Map(ALL_KINDS.map((kind) => [kind, new Map<string, Body>()]));
  readonly #names = { images: new Map<string, string>(), staleUids: new Set<string>() };

  constructor(namespace: string) {
    this.namespace = namespace;
  }

  /** Applies a watch event. */
  record(kind: Kind, { type, object }: { readonly type: string; readonly object: Body }): void {
    const { name, labels, uid } = object.metadata;
    this.changes++;
    delete object.metadata.managedFields;
    if (type === 'DELETED') {
      this.#objects.get(kind)?.delete(name);
      this.#names.staleUids.add(uid);
    } else this.#objects.get(kind)?.set(name, object);
    if (kind === 'controllerrevisions' || (kind === 'replicasets' && labels?.['pod-template-hash']))
      this.#names.images.set(name.split('-').at(-1), (object.data ?? object).spec.template.spec.containers[0].image);
  }

  get(kind: Kind, name: string): Body | undefined {
    return this.#objects.get(kind)?.get(name);
  }

  list(kind: Kind): readonly Body[] {
    return [...(this.#objects.get(kind)?.values() ?? [])];
  }

  /** Returns the objects in an order in which those of two agreeing states correspond. */
  sorted(kind: Kind): readonly Body[] {
    const entries = this.list(kind).map((object) => ({ object, text: normalize(object, this.#names) }));
    return entries.sort((a, b) => a.text.localeCompare(b.text)).map(({ object }) => object);
  }

  /** Returns all objects as normalized JSON. */
  snapshot(): readonly string[] {
    // Upstream creates the revision of a deleted StatefulSet again, in a race with the garbage collector.
    const isRacing = this.list('statefulsets').some(({ metadata }) => metadata.deletionTimestamp);
    const kinds = ALL_KINDS.filter((kind) => !isRacing || kind !== 'controllerrevisions');
    return kinds.flatMap((kind) => this.list(kind).map((object) => normalize(object, this.#names))).sort();
  }
}

import type { ResourceDefinition } from './definition.ts';

/**
 * All resources that are currently served. Built-ins are added at startup; CRDs come and go. `generation` increases
 * with every change, and is the cache key of the discovery and OpenAPI documents.
 */
export class Catalog {
  #byPath = new Map<string, ResourceDefinition>();
  /** The same definitions by plural, for lookups without building a path. Each request does several. */
  readonly #byPlural = new Map<string, readonly ResourceDefinition[]>();
  #listeners = new Set<() => void>();
  #generation = 0;

  get generation(): number {
    return this.#generation;
  }

  /** Returns the definition served at /apis/<group>/<version>/<plural> ('' is the core group). */
  lookup(group: string, version: string, plural: string): ResourceDefinition | undefined {
    return this.#byPlural.get(plural)?.find((d) => d.group === group && d.version === version);
  }

  lookupKind(group: string, version: string, kind: string): ResourceDefinition | undefined {
    for (const definition of this.#byPath.values()) {
      if (definition.group === group && definition.version === version && definition.kind === kind) return definition;
    }
    return undefined;
  }

  /** Returns all definitions in insertion order. */
  all(): readonly ResourceDefinition[] {
    return [...this.#byPath.values()];
  }

  /** Returns all served versions of a resource. */
  versionsOf(group: string, plural: string): readonly ResourceDefinition[] {
    return this.#byPlural.get(plural)?.filter((d) => d.group === group) ?? [];
  }

  /** Replaces the definitions `before` with `after`, in one generation. */
  replace(before: readonly ResourceDefinition[], after: readonly ResourceDefinition[]): void {
    for (const d of before) this.#byPath.delete(`${d.group}/${d.version}/${d.plural}`);
    for (const d of after) this.#byPath.set(`${d.group}/${d.version}/${d.plural}`, d);
    for (const { plural } of [...before, ...after]) {
      const named = this.all().filter((d) => d.plural === plural);
      if (named.length === 0) this.#byPlural.delete(plural);
      else this.#byPlural.set(plural, named);
    }
    this.#generation++;
    for (const listener of this.#listeners) listener();
  }

  /** Returns a catalog that follows this one and has only the definitions that `keep` accepts. */
  filtered(keep: (definition: ResourceDefinition) => boolean): Catalog {
    const view = new Catalog();
    const follow = (): void => {
      const had = new Set(view.all());
      const has = new Set(this.all().filter(keep));
      view.replace(
        [...had].filter((one) => !has.has(one)),
        [...has].filter((one) => !had.has(one)),
      );
    };
    follow();
    this.onChange(follow);
    return view;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

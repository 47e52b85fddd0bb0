import { type Availability, BASELINE_FEATURES, type Features, isAvailable } from '../scheme/features.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { servedShape } from '../scheme/served-shapes.ts';
import type { Steps } from '../scheme/steps.ts';
import { withPublishedRequired } from './required-fields.ts';
import { type Dialect, definitionJson, refTo } from './schema-json.ts';

/** The named shapes that a document refers to, and those that these refer to. */
export class DefinitionSet {
  readonly #dialect: Dialect;
  readonly #features: Features;
  readonly #known = new Map<string, Schema>();
  readonly #written = new Map<string, JsonObject>();

  constructor(dialect: Dialect, features = BASELINE_FEATURES) {
    this.#features = features;
    this.#dialect = dialect;
  }

  /** Returns a reference to a named shape, and adds the shape to the document. Plain types are inlined. */
  refer(schema: Schema): JsonObject {
    if (schema.name === undefined && schema.type !== undefined) return { type: schema.type };
    this.#add(schema);
    return refTo(schema.name ?? '', this.#dialect);
  }

  /** Returns the items that the document's release has. */
  served<T extends Availability>(items: readonly T[]): readonly T[] {
    return items.filter((item) => isAvailable(this.#features, item));
  }

  /** Returns all definitions, by name. */
  *json(): Steps<JsonObject> {
    // Serializing one definition may add further ones.
    for (const [name, schema] of this.#known) {
      yield;
      if (!this.#written.has(name))
        this.#written.set(
          name,
          definitionJson(schema, this.#dialect, (one) => this.#add(one)),
        );
    }
    return Object.fromEntries([...this.#written].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  #add(schema: Schema): void {
    if (schema.name === undefined || this.#known.has(schema.name)) return;
    const features = this.#features;
    const isBuiltIn = schema.published === undefined;
    this.#known.set(schema.name, isBuiltIn ? withPublishedRequired(servedShape(schema, features), features) : schema);
  }
}

import { ApiError } from '../apiserver/errors.ts';
import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import { type Place, verbsToRead } from './access.ts';
import type { PastQuery } from './query.ts';
import type { Point } from './span.ts';

/** The resources that a request about many objects may read. */
export class Survey {
  readonly #query: PastQuery;
  readonly #namespace: string;
  readonly #decisions = new Map<string, boolean>();
  #isPartial = false;

  private constructor(query: PastQuery, namespace: string) {
    this.#query = query;
    this.#namespace = namespace;
  }

  /** Allows the archive if the caller may read any resource in it. Errors: ApiError 403 if it may list none. */
  static async begin(query: PastQuery, namespace: string): Promise<Survey> {
    const survey = new Survey(query, namespace);
    let mayList = false;
    for (const definition of await query.objects.resources(query.past.now)) {
      if (!(await survey.#allows('list', definition))) continue;
      mayList = true;
      query.past.usesArchive = await survey.#allows('history', definition);
      if (query.past.usesArchive) break;
    }
    const where = namespace === '' ? 'at the cluster scope' : `in the namespace ${JSON.stringify(namespace)}`;
    if (!mayList) throw new ApiError(403, 'Forbidden', `forbidden: the user cannot list any resource ${where}`, {});
    return survey;
  }

  /** Reports whether the caller may read a resource at a point. */
  async mayRead(definition: ResourceDefinition, point: Point): Promise<boolean> {
    for (const verb of verbsToRead(point)) {
      if (!(await this.#allows(verb, definition))) {
        this.#isPartial = true;
        return false;
      }
    }
    return true;
  }

  /** Returns the empty string if the caller may read a resource everywhere, or else its namespace if it may there. */
  async widestScope(definition: ResourceDefinition, point: Point): Promise<string | undefined> {
    if (!(await this.mayRead(definition, point))) return undefined;
    for (const verb of verbsToRead(point))
      if (!(await this.#query.access.allows(verb, { definition, namespace: '', name: '' })))
        return (await this.reaches(definition, point)) ? this.#namespace : undefined;
    return '';
  }

  /** Reports whether the objects at a point are in a namespace that the caller's permissions cover. */
  async reaches(definition: ResourceDefinition, point: Point): Promise<boolean> {
    for (const verb of verbsToRead(point))
      if (!(await this.#query.access.reaches(verb, this.#placeOf(definition), point))) return false;
    return true;
  }

  /** Returns a note if a resource was left out. It does not say whether that resource has objects. */
  notes(): readonly string[] {
    return this.#isPartial ? ['resources that you may not read are left out'] : [];
  }

  async #allows(verb: string, definition: ResourceDefinition): Promise<boolean> {
    const id = `${verb} ${definition.storagePath} ${definition.scope}`;
    const allowed = this.#decisions.get(id) ?? (await this.#query.access.allows(verb, this.#placeOf(definition)));
    this.#decisions.set(id, allowed);
    return allowed;
  }

  #placeOf(definition: ResourceDefinition): Place {
    return { definition, namespace: definition.scope === 'Namespaced' ? this.#namespace : '', name: '' };
  }
}

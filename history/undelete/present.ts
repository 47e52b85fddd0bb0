import type { APIService } from '../../apiserver/api/apiregistration/api-service.ts';
import type { Catalog } from '../../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { OwnerReference } from '../../apiserver/scheme/meta-v1.ts';
import { Model, ownersOf } from '../forecast/model.ts';
import type { Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { isTerminating } from './item.ts';

/** `undefined`: its kind has no CRD. `doomed`: it exists, but its CRD is terminating or its own owners do not last. */
export type OwnerState = 'lasts' | 'deleted' | 'undefined' | 'doomed';

interface Search {
  readonly namespace: string;
  /** Reports whether the undelete brings an owner back. */
  isRestored(uid: string): boolean;
}

/** The objects that exist now. Methods fail with ApiError. */
export class Present {
  readonly #query: PastQuery;
  readonly #catalog: Catalog;
  readonly #model: Model;
  readonly #found = new Map<string, Promise<KubeObject | undefined>>();

  constructor(query: PastQuery, catalog: Catalog) {
    this.#query = query;
    this.#catalog = catalog;
    this.#model = new Model(query);
  }

  of(place: Located): Promise<KubeObject | undefined> {
    const found = this.#found.get(place.key) ?? this.#query.objects.at(this.#query.past.now, place);
    this.#found.set(place.key, found);
    return found;
  }

  /**
   * Returns whether an owner keeps its dependents from the garbage collector. That ignores an owner without a CRD only
   * until the CRD returns, and then deletes the dependents.
   */
  async stateOf(owner: OwnerReference, search: Search, visited = new Map<string, OwnerState>()): Promise<OwnerState> {
    const known = visited.get(owner.uid);
    if (known !== undefined) return known;
    // The members of a cycle of owners hold each other.
    visited.set(owner.uid, 'lasts');
    const state = await this.#examine(owner, search, visited);
    visited.set(owner.uid, state);
    return state;
  }

  async #examine(owner: OwnerReference, search: Search, visited: Map<string, OwnerState>): Promise<OwnerState> {
    const { objects } = this.#query;
    const definition = await this.#definitionOf(owner);
    if (definition === 'elsewhere') return 'lasts';
    if (definition === undefined) return 'undefined';
    const place = objects.locate(definition, search.namespace, owner.name);
    const found = await this.of(place);
    if (found?.metadata?.uid !== owner.uid || isTerminating(found)) return 'deleted';
    for (const container of objects.containersOf(place))
      if (isTerminating((await this.of(container)) ?? {})) return 'doomed';
    for (const next of ownersOf(found))
      if (search.isRestored(next.uid) || (await this.stateOf(next, search, visited)) === 'lasts') return 'lasts';
    return ownersOf(found).length === 0 ? 'lasts' : 'doomed';
  }

  /** `elsewhere`: the kind is served, but not from this store, so its objects cannot be checked. */
  async #definitionOf({ apiVersion, kind }: OwnerReference): Promise<ResourceDefinition | 'elsewhere' | undefined> {
    const group = apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')));
    const matches = (one: ResourceDefinition): boolean => one.group === group && one.kind === kind;
    const served = this.#catalog.all().find(matches);
    if (served !== undefined)
      return served.stored ? this.#query.objects.resource({ group, resource: served.plural }) : 'elsewhere';
    // A CRD is not served if it has just returned, or while the controllers are paused.
    const stored = (await this.#model.resources()).find(matches);
    if (stored !== undefined) return stored;
    const services = await this.#model.all<APIService>('APIService', '');
    return services.some(({ object: { spec } }) => spec.group === group && spec.service) ? 'elsewhere' : undefined;
  }
}

import type { AccessAttributes, Authorizer } from '../apiserver/authz/authorizer.ts';
import { denial } from '../apiserver/authz/denial.ts';
import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import type { UserInfo } from '../apiserver/request.ts';
import type { PastObjects } from './objects.ts';
import type { Point } from './span.ts';

/** The objects that a permission is about. An empty namespace or name means all. */
export interface Place {
  readonly definition: Pick<ResourceDefinition, 'group' | 'version' | 'plural'>;
  readonly namespace: string;
  readonly name: string;
}

/**
 * Returns the verbs that reading at a point requires. `list` already reads the live history in Kubernetes, by an exact
 * resourceVersion. The archive reaches much further back, and so has a verb of its own.
 */
export const verbsToRead = ({ span }: Point): readonly string[] =>
  span.source === 'live' ? ['list'] : ['list', 'history'];

/** Decides what a caller may do with objects of the past. Only present permissions count. */
export class Access {
  readonly #authorizer: Pick<Authorizer, 'authorize'>;
  readonly #user: UserInfo;
  readonly #objects: PastObjects;

  constructor(authorizer: Pick<Authorizer, 'authorize'>, user: UserInfo, objects: PastObjects) {
    this.#authorizer = authorizer;
    this.#user = user;
    this.#objects = objects;
  }

  async allows(verb: string, place: Place): Promise<boolean> {
    return (await this.#authorizer.authorize(this.#attributes(verb, place))).decision === 'allow';
  }

  /** Errors: ApiError 403, which does not name the object, because the caller may not know it. */
  async demand(verb: string, place: Place): Promise<void> {
    const attributes = this.#attributes(verb, place);
    const { decision, reason } = await this.#authorizer.authorize(attributes);
    if (decision !== 'allow') throw denial({ ...attributes, name: '' }, reason);
  }

  /**
   * Reports whether a permission that the caller has for `place` extends to a point. A permission in one namespace does
   * not cover an earlier namespace of the same name, which may have belonged to others.
   */
  async reaches(verb: string, place: Place, point: Point): Promise<boolean> {
    if (place.namespace === '' || (await this.allows(verb, { ...place, namespace: '' }))) return true;
    return this.#objects.isSameNamespace(place.namespace, point);
  }

  #attributes(verb: string, { definition, namespace, name }: Place): AccessAttributes {
    const { group, version, plural: resource } = definition;
    const fixed = { user: this.#user, resourceRequest: true, subresource: '', path: '' };
    return { ...fixed, verb, group, version, resource, namespace, name };
  }
}

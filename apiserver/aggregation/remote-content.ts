import type { APIService } from '../api/apiregistration/api-service.ts';
import type { UserInfo } from '../request.ts';
import { at, isArray, isObject, isString, type Json, textAt } from '../scheme/json.ts';
import { parseJson, TextError } from '../scheme/json-text.ts';
import { isSuccess } from '../webhooks/answer-status.ts';
import { AGGREGATION_LIMITS } from './limits.ts';
import type { RemoteApis } from './remote-apis.ts';
import { type RemoteClient, RemoteFailure } from './remote-client.ts';

/** A namespaced, deletable resource of an aggregated API server. */
export interface RemoteResource {
  readonly api: APIService;
  readonly group: string;
  readonly plural: string;
  readonly verbs: readonly string[];
}

/** The objects that aggregated API servers keep in namespaces. Source: KCM pkg/controller/namespace/deletion. */
export class RemoteContent {
  readonly #apis: RemoteApis;
  readonly #client: RemoteClient;
  readonly #user: UserInfo;

  /** Requests are sent as `user`. */
  constructor({ apis, client }: { readonly apis: RemoteApis; readonly client: RemoteClient }, user: UserInfo) {
    this.#apis = apis;
    this.#client = client;
    this.#user = user;
  }

  /** Returns one version of each resource, and each `group/version` whose discovery failed. */
  discover(): { readonly resources: readonly RemoteResource[]; readonly stale: readonly string[] } {
    const byName = new Map<string, RemoteResource>();
    // Controllers may begin before the APIServices are read.
    const stale = this.#apis.isStarted ? [] : ['apiregistration.k8s.io/v1'];
    for (const { group, version, resources, isStale } of this.#apis.versions()) {
      const api = this.#apis.find(group, version);
      if (isStale || api === undefined) {
        stale.push(`${group}/${version}`);
        continue;
      }
      for (const resource of resources) {
        const plural = textAt(resource, 'resource');
        const verbs = listAt(resource, 'verbs').filter(isString);
        if (textAt(resource, 'scope') === 'Namespaced' && verbs.includes('delete'))
          byName.set(`${plural}.${group}`, { api, group, plural, verbs });
      }
    }
    return { resources: [...byName.values()], stale: stale.sort() };
  }

  /**
   * Deletes the objects of a resource in a namespace. Resolves with the finalizers of each one that remains. Errors:
   * UnknownEndpoint, RemoteFailure; TextError, when a list is malformed.
   */
  async deleteAll({ api, group, plural, verbs }: RemoteResource, namespace: string): Promise<readonly string[][]> {
    const path = `/apis/${group}/${api.spec.version}/namespaces/${namespace}/${encodeURIComponent(plural)}`;
    const remove = (what: string): Promise<string | undefined> =>
      this.#ask(api, 'DELETE', `${what}?propagationPolicy=Background`);
    const list = async (): Promise<readonly Json[]> => {
      const text = verbs.includes('list') ? await this.#ask(api, 'GET', path) : undefined;
      return text === undefined ? [] : itemsOf(text);
    };
    const isDeleted = verbs.includes('deletecollection') && (await remove(path)) !== undefined;
    if (!isDeleted)
      for (const item of await list()) await remove(`${path}/${encodeURIComponent(textAt(item, 'metadata', 'name'))}`);
    return (await list()).map((item) => listAt(item, 'metadata', 'finalizers').filter(isString));
  }

  /** Returns the response body, or undefined if the server does not have the path or method. */
  async #ask(api: APIService, method: string, path: string): Promise<string | undefined> {
    const options = { method, user: this.#user, timeoutMs: AGGREGATION_LIMITS.deletionTimeoutMs };
    const { url, status, text } = await this.#client.document(api, path, options);
    if (status === 404 || status === 405) return undefined;
    if (!isSuccess(status)) throw new RemoteFailure(url, `${method} ${path} was answered with ${status}`);
    return text;
  }
}

/** A malformed list must not count as empty, or the namespace would be deleted before its objects. */
function itemsOf(text: string): readonly Json[] {
  const list = parseJson(text).value;
  const items = isObject(list) ? (list['items'] ?? []) : undefined;
  if (!isArray(items)) throw new TextError('the answer is not a list');
  return items;
}

function listAt(value: Json, ...path: readonly string[]): readonly Json[] {
  const found = at(value, ...path);
  return isArray(found) ? found : [];
}

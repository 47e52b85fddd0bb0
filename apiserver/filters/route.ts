import type { APIService } from '../api/apiregistration/api-service.ts';
import type { ApiError } from '../errors.ts';
import { badRequest, methodNotAllowed, noSuchPath } from '../errors.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { Connect, Subresource } from '../registry/subresource.ts';
import type { RequestInfo, Verb } from '../request.ts';
import { decodePath } from '../scheme/url-path.ts';
import { type PastOperation, resolvePast } from './past-route.ts';
import { type ParsedRequest, parseRequest } from './request-info.ts';

/** The destination of a request. */
export type Route =
  /** A path outside the resources: health, discovery, OpenAPI, metrics. */
  | { readonly type: 'document' }
  | {
      readonly type: 'objects';
      readonly definition: ResourceDefinition;
      readonly subresource: Subresource | undefined;
      readonly verb: Verb;
    }
  | {
      readonly type: 'connect';
      readonly definition: ResourceDefinition;
      readonly subresource: Subresource;
      readonly connect: Connect;
      /** The decoded path after the subresource, with its leading slash; empty if there is none. */
      readonly path: string;
    }
  | { readonly type: 'aggregated'; readonly api: APIService }
  /** History, diff and undelete. */
  | { readonly type: 'past'; readonly operation: PastOperation }
  /** No route exists. Without `error` the API version is not served either, and the response is a plain-text 404. */
  | { readonly type: 'none'; readonly error?: () => ApiError };

/** The routes that exist at this moment. */
export interface Routes {
  /** The kinds that clients may use. */
  readonly exposed: Catalog;
  readonly aggregation: { readonly apis: { find(group: string, version: string): APIService | undefined } };
}

/** The one meaning of a request: `route` serves exactly the verb and the objects that `info` names. */
export interface ResolvedRequest {
  readonly info: RequestInfo;
  readonly query: URLSearchParams;
  readonly route: Route;
}

/**
 * Resolves a method and URL. A request without a route has attributes too: it is authorized before it gets its 404 or
 * 405, so that a user cannot learn which resources exist. Source: apiserver endpoints/installer.go.
 */
export function resolveRequest(routes: Routes, method: string, url: string): ResolvedRequest {
  const mark = url.indexOf('?');
  const isCrowded = url.length > MAX_PARAMETERS && url.split('&', MAX_PARAMETERS + 1).length > MAX_PARAMETERS;
  const query = new URLSearchParams(mark < 0 || isCrowded ? '' : url.slice(mark));
  const sent = mark < 0 ? url : url.slice(0, mark);
  const path = decodePath(sent);
  const parsed = parseRequest(method, path ?? sent, query);
  if (isCrowded) return { info: parsed.info, query, route: CROWDED };
  const past = resolvePast(parsed.info, query);
  if (typeof past === 'function') return { info: parsed.info, query, route: { type: 'none', error: past } };
  if (past !== undefined) return { info: past.info, query, route: { type: 'past', operation: past.operation } };
  return { info: parsed.info, query, route: path === undefined ? BAD_ESCAPE : routeOf(routes, method, parsed) };
}

const NOT_SERVED: Route = { type: 'none' };
const NOT_FOUND: Route = { type: 'none', error: noSuchPath };
const NOT_ALLOWED: Route = { type: 'none', error: methodNotAllowed };
const BAD_ESCAPE: Route = { type: 'none', error: () => badRequest('invalid URL escape in the path') };
const MAX_PARAMETERS = 10_000;
const CROWDED: Route = {
  type: 'none',
  error: () => badRequest(`the query has more than ${MAX_PARAMETERS} parameters`),
};
const DOCUMENT: Route = { type: 'document' };

function routeOf({ exposed, aggregation }: Routes, method: string, parsed: ParsedRequest): Route {
  const { path, isResourceRequest, apiPrefix, group, version, resource } = parsed.info;
  const [, remoteGroup = '', remoteVersion = ''] = /^\/apis\/([^/]+)\/([^/]+)/.exec(path) ?? [];
  // APIServices are always served here: otherwise a wrong one could never be deleted.
  const isLocal = remoteGroup === '' || remoteGroup === 'apiregistration.k8s.io';
  const api = isLocal ? undefined : aggregation.apis.find(remoteGroup, remoteVersion);
  if (api !== undefined) return { type: 'aggregated', api };
  if (path.startsWith('/apis//')) return NOT_SERVED;
  if (!isResourceRequest) return DOCUMENT;
  if (!path.startsWith(`/${apiPrefix}/`)) return NOT_SERVED;
  const definition = exposed.lookup(group, version, resource);
  if (definition === undefined)
    return exposed.all().some((one) => one.group === group && one.version === version) ? NOT_FOUND : NOT_SERVED;
  if (!isInScope(definition, parsed)) return NOT_FOUND;
  const { parts, namespace } = parsed.info;
  const route = (parts.length > 2 ? subresourceRoute : resourceRoute)(definition, method, parsed);
  const dots = [namespace, parts[1]].find((name) => name === '.' || name === '..');
  if (route.type === 'none' || dots === undefined) return route;
  return { type: 'none', error: () => badRequest(`Name parameter invalid: "${dots}": may not be '${dots}'`) };
}

/** Reports whether the namespace that is authorized is the namespace of the objects that would be served. */
function isInScope({ scope, group, plural }: ResourceDefinition, { info, isBelowNamespace }: ParsedRequest): boolean {
  if (scope === 'Namespaced') return info.parts.length === 1 || (isBelowNamespace && info.namespace !== '');
  // A Namespace is authorized as an object in itself.
  return !isBelowNamespace && (info.namespace === '' || (group === '' && plural === 'namespaces'));
}

const VERBS_OF_OBJECTS: readonly Verb[] = ['get', 'watch', 'update', 'patch', 'delete'];
const VERBS_OF_COLLECTIONS: readonly Verb[] = ['list', 'watch', 'create', 'deletecollection'];
const VERBS_ACROSS_NAMESPACES: readonly Verb[] = ['list', 'watch'];

function resourceRoute(definition: ResourceDefinition, method: string, { info, hasVerbPrefix }: ParsedRequest): Route {
  if (hasVerbPrefix && (info.verb !== 'watch' || !definition.verbs.includes('watch'))) return NOT_FOUND;
  if (info.parts.length > 1 && !definition.verbs.includes('get')) return NOT_FOUND;
  // kube-apiserver routes custom resources separately, and treats HEAD as GET only there.
  if (method === 'HEAD' ? definition.builtIn : hasVerbPrefix && method !== 'GET') return NOT_ALLOWED;
  const isAcross = definition.scope === 'Namespaced' && info.namespace === '';
  if (isAcross && !definition.verbs.includes('list') && definition.terminating !== true) return NOT_FOUND;
  const possible = info.parts.length > 1 ? VERBS_OF_OBJECTS : isAcross ? VERBS_ACROSS_NAMESPACES : VERBS_OF_COLLECTIONS;
  const verb = possible.find((one) => one === info.verb);
  if (verb === undefined) return isAcross && !definition.builtIn ? NOT_FOUND : NOT_ALLOWED;
  if (!definition.verbs.includes(verb) && definition.terminating !== true) return NOT_ALLOWED;
  return { type: 'objects', definition, subresource: undefined, verb };
}

const CONNECT_METHODS: Readonly<Record<Connect['type'], readonly string[]>> = {
  stream: ['GET', 'POST'],
  read: ['GET'],
  proxy: ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'],
};

function subresourceRoute(definition: ResourceDefinition, method: string, parsed: ParsedRequest): Route {
  const { info, hasVerbPrefix } = parsed;
  const subresource = definition.subresources.find(({ name }) => name === info.subresource);
  const [, name, , ...rest] = info.parts;
  if (subresource === undefined || hasVerbPrefix || name === '') return NOT_FOUND;
  if (rest.length > 0 && !(subresource.type === 'connect' && subresource.connect.type === 'proxy')) return NOT_FOUND;
  if (subresource.type === 'connect') {
    const { connect } = subresource;
    if (!CONNECT_METHODS[connect.type].includes(method)) return NOT_ALLOWED;
    const path = ['', ...rest, ...(info.path.endsWith('/') ? [''] : [])].join('/');
    return { type: 'connect', definition, subresource, connect, path };
  }
  const verb = subresource.verbs.find((one) => one === info.verb);
  if (verb === undefined || (method === 'HEAD' && definition.builtIn)) return NOT_ALLOWED;
  return { type: 'objects', definition, subresource, verb };
}

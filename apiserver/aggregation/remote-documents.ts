import type { APIService } from '../api/apiregistration/api-service.ts';
import { at, isArray, isObject, isString, type Json, type JsonObject, textAt } from '../scheme/json.ts';
import { parseJson, TextError } from '../scheme/json-text.ts';
import type { RemoteClient } from './remote-client.ts';

/** The documents of an aggregated API server about one group and version. */
export interface RemoteDocuments {
  /** The resources, in the format of APIGroupDiscoveryList. */
  readonly resources: readonly JsonObject[];
  /** Undefined if the server publishes none. */
  readonly openApiV3: JsonObject | undefined;
  /** The server's OpenAPI v2 paths and definitions, or undefined if it publishes none. */
  readonly openApiV2: JsonObject | undefined;
}

/**
 * Fetches a server's documents. Errors: UnknownEndpoint, RemoteFailure; TextError, when the list of resources is
 * malformed.
 */
export async function readDocuments(client: RemoteClient, api: APIService): Promise<RemoteDocuments | undefined> {
  const { group = '', version = '' } = api.spec;
  const place = `/apis/${group}/${version}`;
  let resources = resourcesIn(await optional(client, api, '/apis', AGGREGATED), { group, version });
  if (resources === undefined) {
    const listed = await client.document(api, place);
    if (listed.status !== 200) return undefined;
    resources = discovered(parseJson(listed.text).value, { group, version });
  }
  const [v3, v2] = await Promise.all([
    optional(client, api, `/openapi/v3${place}`),
    optional(client, api, '/openapi/v2'),
  ]);
  return {
    resources,
    openApiV3: v3,
    openApiV2: v2 && onlyBelow(v2, `${place}/`),
  };
}

const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

/** Returns the resources of a version in an APIGroupDiscoveryList, with known fields only. Undefined if it has none. */
function resourcesIn(
  document: JsonObject | undefined,
  place: { readonly group: string; readonly version: string },
): readonly JsonObject[] | undefined {
  const group = listAt(document, 'items').find((one) => textAt(one, 'metadata', 'name') === place.group);
  const version = listAt(group, 'versions').find((one) => textAt(one, 'version') === place.version);
  if (version === undefined) return undefined;
  const texts = (entry: Json | undefined, ...names: string[]): JsonObject =>
    Object.fromEntries(names.map((name) => [name, textAt(entry, name)]));
  const endpoint = (entry: Json, ...names: string[]): JsonObject => ({
    ...texts(entry, ...names),
    responseKind: texts(at(entry, 'responseKind'), 'group', 'version', 'kind'),
    verbs: listAt(entry, 'verbs').filter(isString),
  });
  return listAt(version, 'resources').map((entry) => {
    const lists = Object.entries({
      shortNames: listAt(entry, 'shortNames').filter(isString),
      categories: listAt(entry, 'categories').filter(isString),
      subresources: listAt(entry, 'subresources').map((one) => endpoint(one, 'subresource')),
    }).filter(([, list]) => list.length > 0);
    return { ...endpoint(entry, 'resource', 'scope', 'singularResource'), ...Object.fromEntries(lists) };
  });
}

function listAt(value: Json | undefined, name: string): readonly Json[] {
  const list = at(value, name);
  return isArray(list) ? list : [];
}

/** Tolerates a failure, because a server without OpenAPI or aggregated discovery is still served. */
async function optional(
  client: RemoteClient,
  api: APIService,
  path: string,
  accept?: string,
): Promise<JsonObject | undefined> {
  try {
    const { status, text } = await client.document(api, path, { accept });
    const document = status === 200 ? parseJson(text).value : undefined;
    return isObject(document) ? document : undefined;
  } catch {
    return undefined;
  }
}

function onlyBelow(document: JsonObject, place: string): JsonObject {
  const { paths, definitions } = document;
  const own = Object.entries(isObject(paths) ? paths : {}).filter(([path]) => `${path}/`.startsWith(place));
  return { paths: Object.fromEntries(own), definitions: isObject(definitions) ? definitions : {} };
}

/**
 * Converts an APIResourceList to the form of aggregated discovery. Source: apiserver endpoints
 * ConvertGroupVersionIntoToDiscovery.
 */
function discovered(
  document: Json,
  place: { readonly group: string; readonly version: string },
): readonly JsonObject[] {
  const listed = isObject(document) ? (document['resources'] ?? []) : undefined;
  if (!isArray(listed) || !listed.every(isResource)) throw new TextError('the answer is not an APIResourceList');
  const kindOf = (entry: JsonObject): JsonObject => ({
    group: textAt(entry, 'group') || place.group,
    version: textAt(entry, 'version') || place.version,
    kind: textAt(entry, 'kind'),
  });
  const resources = new Map<string, JsonObject & { subresources?: JsonObject[] }>();
  for (const entry of listed) {
    const name = textAt(entry, 'name');
    if (name === '' || name.includes('/')) continue;
    resources.set(name, {
      resource: name,
      responseKind: kindOf(entry),
      scope: entry['namespaced'] === true ? 'Namespaced' : 'Cluster',
      singularResource: textAt(entry, 'singularName'),
      verbs: entry['verbs'] ?? [],
      ...(entry['shortNames'] === undefined ? {} : { shortNames: entry['shortNames'] }),
      ...(entry['categories'] === undefined ? {} : { categories: entry['categories'] }),
    });
  }
  for (const entry of listed) {
    const [name = '', subresource] = textAt(entry, 'name').split('/', 2);
    const parent = resources.get(name);
    if (subresource === undefined || parent === undefined) continue;
    (parent.subresources ??= []).push({ subresource, responseKind: kindOf(entry), verbs: entry['verbs'] ?? [] });
  }
  return [...resources.values()];
}

/** These lists are copied into the discovery of all groups, which one value of a wrong type makes unreadable. */
const isResource = (entry: Json): entry is JsonObject =>
  isObject(entry) &&
  ['verbs', 'shortNames', 'categories'].every((field) => {
    const list = entry[field] ?? [];
    return isArray(list) && list.every(isString);
  });

import type { APIService } from '../api/apiregistration/api-service.ts';
import { isArray, isObject, isString, type Json, type JsonObject, textAt } from '../scheme/json.ts';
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
  const listed = await client.document(api, place);
  if (listed.status !== 200) return undefined;
  const [v3, v2] = await Promise.all([
    optional(client, api, `/openapi/v3${place}`),
    optional(client, api, '/openapi/v2'),
  ]);
  return {
    resources: discovered(parseJson(listed.text).value, { group, version }),
    openApiV3: v3,
    openApiV2: v2 && onlyBelow(v2, `${place}/`),
  };
}

/** Tolerates a failure, because a server without OpenAPI is still served. */
async function optional(client: RemoteClient, api: APIService, path: string): Promise<JsonObject | undefined> {
  try {
    const { status, text } = await client.document(api, path);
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

import { isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import { ApiError } from '../../apiserver/errors.ts';
import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { JsonObject, KubeObject } from '../../apiserver/scheme/json.ts';
import { type KubeClient, parseResponse, successOf } from '../../kube-client/client.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { Located } from '../objects.ts';
import { REQUEST_LIMITS } from './limits.ts';

/** The field manager of the writes that complete an object. */
const MANAGER = 'keelson';
const METADATA = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json';

/** An object, and its place. It is sent in its own version. */
export type Placed = Pick<Located, 'definition' | 'namespace' | 'name'> & { readonly object: KubeObject };

interface Request {
  readonly method?: 'POST' | 'PATCH';
  readonly path: string;
  readonly body?: JsonObject;
  readonly accept?: string | undefined;
}

/** Returns the path of a resource's objects in a namespace, or in all. */
export function collectionPath(apiVersion: string, plural: string, namespace: string): string {
  const home = namespace === '' ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}${home}/${plural}`;
}

const collectionOf = ({ definition, namespace, object }: Placed): string =>
  collectionPath(object.apiVersion ?? '', definition.plural, namespace);

const pathOf = (placed: Placed): string => `${collectionOf(placed)}/${encodeURIComponent(placed.name)}`;

/**
 * Ordinary requests to a cluster, which keep integers of 64 bits. Methods fail with the server's ApiError, with 502 if
 * no server responds, and with StatusError 401.
 */
export class Requests {
  readonly api: KubeClient;

  constructor(api: KubeClient) {
    this.api = api;
  }

  /** Returns the object that has the name now. */
  current(placed: Placed): Promise<KubeObject | undefined> {
    return unless(this.send({ path: pathOf(placed) }), isNotFound);
  }

  create(
    placed: Placed,
    { manager = MANAGER, dryRun = false }: { readonly manager?: string; readonly dryRun?: boolean },
  ): Promise<KubeObject> {
    const query = `fieldManager=${encodeURIComponent(manager)}${dryRun ? '&dryRun=All' : ''}`;
    return this.send({ method: 'POST', path: `${collectionOf(placed)}?${query}`, body: placed.object });
  }

  /** Sends a merge patch. A `resourceVersion` in it is a precondition. */
  patch(placed: Placed, body: JsonObject, { subresource = '', manager = MANAGER } = {}): Promise<KubeObject> {
    const path = `${pathOf(placed)}${subresource && `/${subresource}`}?fieldManager=${encodeURIComponent(manager)}`;
    return this.send({ method: 'PATCH', path, body });
  }

  /** Reads a path. A list may come with only its items' metadata. */
  read(path: string, { isMetadataEnough = false } = {}): Promise<KubeObject> {
    return this.send({ path, accept: isMetadataEnough ? METADATA : undefined });
  }

  async send({ body, ...request }: Request): Promise<KubeObject> {
    const response = await this.api
      .sendForText({
        ...request,
        body: body && writeJson(body),
        contentType: request.method === 'PATCH' ? 'application/merge-patch+json' : undefined,
        // The attempts of a repeatable request are too short for a large page.
        repeatable: false,
        timeoutMs: REQUEST_LIMITS.requestMs,
      })
      .catch((error: unknown) => {
        const isSilent = error instanceof StatusError && error.status === 502;
        throw isSilent ? new ApiError(502, 'ServiceUnavailable', error.message) : error;
      });
    if (response.status >= 200 && response.status < 300) return readJson(response.text) as KubeObject;
    const answer = parseResponse(response);
    if (answer.status === 401) successOf(answer);
    const { reason = 'InternalError', message, details } = (answer.body ?? {}) as Partial<ApiError>;
    throw new ApiError(answer.status, reason, message || `the API server answered ${answer.status}`, details);
  }
}

import { UnknownEndpoint } from '../admission/extensions/service-endpoint.ts';
import { AGGREGATION_LIMITS } from '../aggregation/limits.ts';
import { isAvailable, type RemoteApis } from '../aggregation/remote-apis.ts';
import { type RemoteClient, type RemoteDocument, RemoteFailure } from '../aggregation/remote-client.ts';
import { denial } from '../authz/denial.ts';
import type { ApiClient } from '../controller-api/api-client.ts';
import { ApiError, badRequest, serviceUnavailable } from '../errors.ts';
import { textAt } from '../scheme/json.ts';
import { pathSegment } from '../scheme/names.ts';
import { encodePath } from '../scheme/url-path.ts';
import { isSuccess } from '../webhooks/answer-status.ts';
import { identityOf } from './identities.ts';

/** Returns the controllers' access to aggregated APIs. Each read is authorized and sent as the controller's user. */
export const aggregatedReads =
  (
    { apis, client }: { readonly apis: RemoteApis; readonly client: RemoteClient },
    authorizer: ApiClient['authorizer'],
  ): ApiClient['readAggregated'] =>
  async ({ component, group, versions, namespace, segments, query }) => {
    const registered = versions.flatMap((version) => apis.find(group, version) ?? []);
    if (registered.length === 0) return undefined;
    const api = registered.find(isAvailable);
    if (api === undefined) throw serviceUnavailable('the server is currently unable to handle the request');
    const { version = '' } = api.spec;
    const path = `/apis/${group}/${version}/namespaces/${[namespace, ...segments].map(encodeSegment).join('/')}`;
    const { user } = identityOf(component);
    const [resource = '', name = '', subresource = ''] = segments;
    const verb = name === '' ? 'list' : 'get';
    const access = { user, verb, resourceRequest: true, namespace, group, version, resource, name, subresource, path };
    const { decision, reason } = await authorizer.authorize(access);
    if (decision !== 'allow') throw denial(access, reason);
    const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ''));
    const options = { user, timeoutMs: AGGREGATION_LIMITS.readTimeoutMs };
    try {
      const response = await client.document(api, search.size === 0 ? path : `${path}?${search}`, options);
      if (!isSuccess(response.status)) throw new ApiError(response.status, '', messageOf(response));
      return response.text;
    } catch (error) {
      throw error instanceof RemoteFailure || error instanceof UnknownEndpoint
        ? serviceUnavailable(error.message)
        : error;
    }
  };

/** A segment comes from a tenant's object, and must not lead to another path. */
function encodeSegment(segment: string): string {
  const [problem] = segment === '' ? ['may not be empty'] : pathSegment(segment, false);
  if (problem !== undefined) throw badRequest(`invalid name ${JSON.stringify(segment)}: ${problem}`);
  return encodePath(segment);
}

function messageOf({ status, text }: RemoteDocument): string {
  const fallback = `the server responded with the status code ${status}`;
  try {
    return textAt(JSON.parse(text.slice(0, AGGREGATION_LIMITS.errorChars)), 'message') || fallback;
  } catch {
    return fallback;
  }
}

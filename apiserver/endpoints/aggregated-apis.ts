import { UnknownEndpoint } from '../admission/extensions/service-endpoint.ts';
import { isAvailable, type RemoteApis } from '../aggregation/remote-apis.ts';
import { type RemoteClient, RemoteFailure } from '../aggregation/remote-client.ts';
import type { APIService } from '../api/apiregistration/api-service.ts';
import type { Exchange } from '../filters/exchange.ts';
import { passedOn } from '../handlers/forward.ts';
import { forwardedHeaders, type IdentityHeaders } from '../handlers/forwarded-headers.ts';
import { type Reply, textReply } from '../handlers/reply.ts';
import { joined, upgradeHeaders } from '../handlers/tunnel.ts';
import { encodePath } from '../scheme/url-path.ts';

/**
 * Proxies requests for aggregated groups and versions to their servers, on behalf of the user. It runs after
 * authentication and authorization. Source: kube-aggregator pkg/apiserver/handler_proxy.go.
 */
export const aggregatedApis =
  (
    { client }: { readonly apis: RemoteApis; readonly client: RemoteClient },
    identityHeaders: IdentityHeaders | undefined,
  ) =>
  async (exchange: Exchange, api: APIService): Promise<Reply> => {
    if (!isAvailable(api)) return unavailable();
    const { request, user, signal, info, query } = exchange;
    const { method } = request;
    // Re-encode the authorized path and query, because the other server might parse the original differently.
    const url = `${encodePath(info.path)}${query.size === 0 ? '' : `?${query}`}`;
    const body = method === 'GET' || method === 'HEAD' ? undefined : await exchange.body();
    const upgrade = request.wantsUpgrade === true ? upgradeHeaders(request.headers) : {};
    const length = body === undefined ? {} : { 'content-length': String(body.length) };
    const headers = {
      ...forwardedHeaders(request, identityHeaders),
      'audit-id': exchange.auditId,
      ...length,
      ...upgrade,
    };
    try {
      const answer = await client.send(api, { method, path: url, headers, body, user, signal });
      if (answer.upgraded !== undefined) return joined(answer.response, answer.upgraded);
      if (!isRedirect(answer.response.statusCode ?? 0)) return passedOn(answer.response);
      answer.response.destroy();
      // A client that follows it would send its credentials to a place that the other server has chosen.
      return textReply(502, 'the backend attempted to redirect this request, which is not permitted\n');
    } catch (error) {
      if (error instanceof UnknownEndpoint) return unavailable();
      if (error instanceof RemoteFailure) return textReply(503, `error trying to reach service: ${error.message}\n`);
      throw error;
    }
  };

const unavailable = (): Reply => textReply(503, 'service unavailable\n');

const isRedirect = (status: number): boolean => status >= 300 && status < 400 && status !== 304;

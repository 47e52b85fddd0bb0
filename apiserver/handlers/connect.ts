import { authorityOf } from '../admission/extensions/service-endpoint.ts';
import { FORK_TEXT } from '../api/simulation.ts';
import { badRequest } from '../errors.ts';
import { clusterOf } from '../registry/cluster.ts';
import type { Connect, ConnectRequest, Destination } from '../registry/subresource.ts';
import { textAt } from '../scheme/json.ts';
import { encodePath } from '../scheme/url-path.ts';
import { optionsOf, queryOf } from './connect-options.ts';
import { sendOn, textOf } from './forward.ts';
import { type ProxyRoute, proxiedReply } from './proxied-page.ts';
import type { Reply } from './reply.ts';
import { placeOf, type ResourceCall } from './resource-call.ts';
import { translate } from './streams/translate.ts';
import { tunnel } from './tunnel.ts';
import { writtenReply } from './written.ts';

/** Proxies a request to the server that can serve it. Errors: ApiError. */
export async function connect(call: ResourceCall, to: Connect, path: string): Promise<Reply> {
  const { context } = call;
  if (context.query.get('dryRun') !== null && to.type !== 'read') throw badRequest('dryRun is not supported');
  if (to.type === 'stream') await call.authorizeCreate();
  const admitted = await admit(call, to, path);
  const destination = await to.locate({
    ...placeOf(call),
    ...admitted,
    read: clusterOf(call.deps).read,
    random: call.deps.random,
    kubeletAddressTypes: call.deps.kubelets?.addressTypes,
    isSimulatedNode: call.deps.isSimulatedNode,
    podLog: call.deps.podLog,
  });
  if (destination === undefined) return { type: 'bytes', status: 204, headers: {}, body: Buffer.alloc(0) };
  if ('text' in destination) return writtenReply(call, destination);
  if (call.deps.isFork) throw badRequest(FORK_TEXT);
  if (call.wantsUpgrade && to.type === 'stream' && !destination.translatesWebSockets)
    return translate(call, destination, admitted.query) ?? tunnel(call, destination);
  if (call.wantsUpgrade && to.type !== 'read') return tunnel(call, destination);
  if (to.type === 'stream') throw badRequest('Upgrade request required');
  if (to.type === 'proxy' && path === '' && (call.method === 'GET' || call.method === 'HEAD')) return toDirectory(call);
  const { response } = await sendOn(call, destination);
  return to.type === 'read' ? textOf(response) : proxiedReply(response, routeOf(call, destination));
}

function routeOf(call: ResourceCall, { host, port }: Destination): ProxyRoute {
  const { namespace, name } = placeOf(call);
  const prefix = `/api/v1/${namespace === '' ? '' : `namespaces/${namespace}/`}${call.definition.plural}/${name}/proxy`;
  const authority = authorityOf({ host, port: Number(port || 80) });
  return { prefix: encodePath(prefix), hosts: [authority, authority.replace(/:(80|443)$/, ''), call.headers.host] };
}

/** Runs admission on the options of a CONNECT, and returns the query and path that they hold afterwards. */
async function admit(call: ResourceCall, to: Connect, path: string): Promise<Pick<ConnectRequest, 'query' | 'path'>> {
  const { definition, subresource, context, deps } = call;
  // Logs are an ordinary read, which admission never sees.
  if (subresource?.kind === undefined) return { query: context.query, path };
  const options = optionsOf(subresource.kind, to.type === 'proxy' ? new URLSearchParams({ path }) : context.query);
  const target = { definition, ...placeOf(call), subresource: subresource.name, options: { context } };
  await deps.registry.admitConnection(target, options);
  if (to.type !== 'proxy') return { query: queryOf(options), path };
  return { query: context.query, path: encodePath(textAt(options, 'path').replace(/^(?=[^/])/, '/')) };
}

/**
 * Relative links of the proxied pages need the slash at the end. Source: apimachinery util/proxy UpgradeAwareHandler.
 */
function toDirectory({ context }: ResourceCall): Reply {
  const query = context.query.toString();
  const location = `${encodePath(context.info.path)}/${query === '' ? '' : `?${query}`}`;
  return { type: 'bytes', status: 301, headers: { location }, body: Buffer.alloc(0) };
}

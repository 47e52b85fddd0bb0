import { badRequest, methodNotAllowed } from '../errors.ts';
import type { Connect } from '../registry/definition.ts';
import { clusterOf } from './cluster.ts';
import { passedOn, sendOn, textOf } from './forward.ts';
import type { Reply } from './reply.ts';
import { placeOf, type ResourceCall } from './resource-call.ts';
import { tunnel } from './tunnel.ts';

/** Hands a request on to the server that can answer it, and its answer back. Errors: ApiError. */
export async function connect(call: ResourceCall, to: Connect): Promise<Reply> {
  const { context, method } = call;
  if (!METHODS[to.type].includes(method)) throw methodNotAllowed();
  if (context.query.get('dryRun') !== null && to.type !== 'read') throw badRequest('dryRun is not supported');
  if (to.type === 'stream') await call.authorizeCreate();
  const path = pathBehind(context.info.path, call.subresource?.name ?? '');
  const destination = await to.locate({
    ...placeOf(call),
    query: context.query,
    path,
    read: clusterOf(call.deps).read,
    random: call.deps.random,
    kubeletAddressTypes: call.deps.kubelets?.addressTypes,
  });
  if (destination === undefined) return { type: 'bytes', status: 204, headers: {}, body: Buffer.alloc(0) };
  if ('text' in destination) return written(destination.text);
  if (call.wantsUpgrade && to.type !== 'read') return tunnel(call, destination);
  if (to.type === 'stream') throw badRequest('Upgrade request required');
  if (to.type === 'proxy' && path === '') return toDirectory(call);
  const { response } = await sendOn(call, destination);
  return to.type === 'read' ? textOf(response) : passedOn(response);
}

const written = (text: string): Reply => ({
  type: 'bytes',
  status: 200,
  headers: { 'content-type': 'text/plain' },
  body: Buffer.from(text),
});

const METHODS: Readonly<Record<Connect['type'], readonly string[]>> = {
  stream: ['GET', 'POST'],
  read: ['GET', 'HEAD'],
  proxy: ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'],
};

/** The rest of a path after the subresource: `/c/d` in /api/v1/namespaces/a/pods/b/proxy/c/d. */
function pathBehind(path: string, subresource: string): string {
  const parts = path.split('/');
  const at = parts.indexOf(subresource, parts[3] === 'namespaces' ? 7 : 5);
  return at < 0 || at === parts.length - 1 ? '' : `/${parts.slice(at + 1).join('/')}`;
}

/**
 * Relative links of the proxied pages need the slash at the end. Source: apimachinery util/proxy UpgradeAwareHandler.
 */
function toDirectory({ context }: ResourceCall): Reply {
  const query = context.query.toString();
  const location = `${context.info.path}/${query === '' ? '' : `?${query}`}`;
  return { type: 'bytes', status: 301, headers: { location }, body: Buffer.alloc(0) };
}

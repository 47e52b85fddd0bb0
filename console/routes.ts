import type { FastifyInstance, FastifyRequest } from 'fastify';
import { USAGE_PATH } from '../base/usage-report.ts';
import { type KubeClient, successOf } from '../kube-client/client.ts';
import { type Kind, listPath, readKinds } from '../kube-client/kinds.ts';
import { isSecret, masked } from '../kube-client/objects/secrets.ts';
import type { StoredObject } from '../kube-client/objects/stored-object.ts';
import { isAllowed } from '../kube-client/permission.ts';
import { StatusError } from '../kube-client/status-error.ts';
import { UsageReader } from '../kube-client/usage/reader.ts';
import { readEvents } from './cluster/events.ts';
import { currentObject, historyOf, versionAt } from './cluster/history.ts';
import { objectPath } from './cluster/object-path.ts';
import { pulse } from './cluster/pulse.ts';
import { statusSummary } from './cluster/status.ts';
import { objectTree } from './cluster/tree.ts';
import { readUsage } from './cluster/usage.ts';
import { decodedValuesOf, diffOf, yamlOf } from './cluster/yaml.ts';
import { CONSOLE_LIMITS } from './limits.ts';
import type {
  ApiServerState,
  BackupState,
  DiffLine,
  History,
  ObjectTree,
  ObjectView,
  Pulse,
  SessionInfo,
  StoreState,
  UsageState,
} from './page/contract.ts';
import type { Session } from './sessions.ts';
import type { StoreMembers } from './store/members.ts';

/** The console's optional features, beyond requests to API servers. */
export interface Capabilities {
  readonly members?: StoreMembers;
  readonly kill?: (name: string) => boolean;
}

/** The state of the members is monitoring data: users that may get /metrics can see it. */
const SEE_MEMBERS = { verb: 'get', path: '/metrics' };
const EVERYTHING = { verb: '*', group: '*', resource: '*' };

/** Registers the page's routes. A response contains only data that the API server allows the session's user to see. */
export function routes(
  app: FastifyInstance,
  sessionOf: (request: FastifyRequest) => Session,
  { members, kill }: Capabilities,
): void {
  app.get('/api/session', async (request): Promise<SessionInfo> => {
    const { user, api } = sessionOf(request);
    const [mayWatch, usage, mayKill] = await Promise.all([
      members !== undefined && isAllowed(api, SEE_MEMBERS),
      hasUsage(api),
      kill !== undefined && isAllowed(api, EVERYTHING),
    ]);
    return { user, members: mayWatch, usage, kill: mayKill };
  });

  app.get('/api/members', async (request): Promise<StoreState> => {
    await demandMembers(sessionOf(request));
    if (members === undefined)
      throw new StatusError(404, 'the store is unknown: start the console with --etcd-servers');
    return members.state();
  });

  app.get('/api/backup', async (request): Promise<BackupState | null> => {
    const session = sessionOf(request);
    await demandMembers(session);
    const state = (await members?.backup()) ?? null;
    // The reason of a failed proof can name any object.
    if (state === null || state.isProven || (await isAllowed(session.api, EVERYTHING))) return state;
    const problems = state.problems.length === 0 ? [] : ['It has problems, which an administrator can see.'];
    return { ...state, lines: state.lines.slice(0, 1), problems };
  });

  app.get('/api/api-servers', async (request): Promise<readonly ApiServerState[]> => {
    const session = sessionOf(request);
    await demandMembers(session);
    return session.api.readiness();
  });

  app.get<ObjectQuery>('/api/usage', async (request): Promise<UsageState> => {
    const session = sessionOf(request);
    session.usage ??= new UsageReader(session.api);
    return readUsage(session.usage, request.query['sort']);
  });

  app.post<{ Params: { name: string } }>('/api/members/:name/kill', async (request) => {
    await demand(sessionOf(request).api, EVERYTHING, 'kill an instance: that requires all permissions in the cluster');
    if (kill?.(request.params.name) !== true) throw new StatusError(404, 'no process of this instance runs here');
    return {};
  });

  app.post('/api/pulse', async (request): Promise<Pulse> => {
    const { api, user } = sessionOf(request);
    if (kill === undefined) throw new StatusError(404, 'this console writes only to a cluster that `keelson up` runs');
    return pulse(api, user);
  });

  app.get('/api/namespaces', async (request, reply): Promise<readonly string[] | null> => {
    const answer = await sessionOf(request).api.send({ path: '/api/v1/namespaces' });
    reply.type('application/json');
    if (answer.status === 403) return null; // the page then asks for a name
    const list = successOf(answer) as { readonly items?: readonly StoredObject[] };
    return (list.items ?? []).map(({ metadata }) => metadata.name);
  });

  app.get<{ Querystring: { namespace?: string } }>('/api/objects', async (request): Promise<ObjectTree> => {
    const session = sessionOf(request);
    return objectTree(session.api, await kindsOf(session), String(request.query.namespace ?? ''));
  });

  objectRoutes(app, sessionOf);
}

type ObjectQuery = { Querystring: Readonly<Record<string, string | undefined>> };

/** The values of a Secret reach the browser only when the page asks for them. */
const reveals = ({ query }: FastifyRequest<ObjectQuery>): boolean => query['reveal'] === 'true';

function objectRoutes(app: FastifyInstance, sessionOf: (request: FastifyRequest) => Session): void {
  app.get<ObjectQuery>('/api/object', async (request): Promise<ObjectView> => {
    const session = sessionOf(request);
    const path = objectPath(request.query['path']);
    const { version } = request.query;
    const current = await currentObject(session.api, path);
    const object = version === undefined ? current : await versionAt(session.api, path, version);
    const { metadata, kind = '', apiVersion = '' } = object;
    const { byObject } = await readEvents(session.api, path.namespace, metadata.uid ?? '');
    return {
      kind,
      apiVersion,
      name: metadata.name,
      namespace: path.namespace,
      uid: metadata.uid ?? '',
      resourceVersion: metadata.resourceVersion ?? '',
      yaml: reveals(request) ? decodedValuesOf(object) + yamlOf(object) : yamlOf(masked(object)),
      isSecret: isSecret(object),
      status: statusSummary(object),
      owners: ownersOf(object, path.namespace, await kindsOf(session)),
      events: byObject.get(metadata.uid ?? '') ?? [],
    };
  });

  app.get<ObjectQuery>('/api/history', async (request): Promise<History> => {
    const { api } = sessionOf(request);
    const path = objectPath(request.query['path']);
    const { group, resource, namespace, name } = path;
    const history = await historyOf(api, path, request.query['from'], { reveals: reveals(request) });
    return { ...history, mayRevert: await isAllowed(api, { verb: 'update', group, resource, namespace, name }) };
  });

  app.get<ObjectQuery>('/api/diff', async (request): Promise<readonly DiffLine[]> => {
    const { api } = sessionOf(request);
    const { status, before: older, after: newer } = request.query;
    const path = objectPath(request.query['path']);
    await currentObject(api, path); // only users that may get the object can read its history
    const [before, after] = await Promise.all([versionAt(api, path, older), versionAt(api, path, newer)]);
    return diffOf(before, after, { reveals: reveals(request), withStatus: status !== undefined });
  });
}

/** Reports whether the user may see the usage, and the cluster reports it. A kube-apiserver does not. */
const hasUsage = async (api: KubeClient): Promise<boolean> =>
  (await isAllowed(api, { verb: 'get', path: USAGE_PATH })) && (await api.send({ path: USAGE_PATH })).status !== 404;

/** Checks that the user has a right. Errors: StatusError 403. */
async function demand(api: KubeClient, right: Parameters<typeof isAllowed>[1], what: string): Promise<void> {
  if (!(await isAllowed(api, right))) throw new StatusError(403, `you may not ${what}`);
}

/**
 * Checks that the user may see the members. Operators need them most when no API server responds, so a right confirmed
 * in the last few minutes is then accepted.
 * Errors: StatusError.
 */
async function demandMembers(session: Session): Promise<void> {
  try {
    await demand(session.api, SEE_MEMBERS, 'see the members of the store: that requires permission to get /metrics');
    session.maySeeMembersMs = Date.now();
  } catch (error) {
    const isAway = error instanceof StatusError && error.status >= 500;
    if (!isAway) delete session.maySeeMembersMs;
    const confirmedMs = session.maySeeMembersMs ?? Number.NEGATIVE_INFINITY;
    if (Date.now() - confirmedMs > CONSOLE_LIMITS.membersRightMs) throw error;
  }
}

/** Returns the kinds that the cluster serves, cached for a short time. Errors: StatusError. */
function kindsOf(session: Session): Promise<readonly Kind[]> {
  const nowMs = Date.now();
  if (session.kinds === undefined || nowMs - session.kinds.readMs > CONSOLE_LIMITS.kindsMs) {
    const all = readKinds(session.api);
    session.kinds = { readMs: nowMs, all };
    all.catch(() => delete session.kinds);
  }
  return session.kinds.all;
}

function ownersOf({ metadata }: StoredObject, namespace: string, kinds: readonly Kind[]): ObjectView['owners'] {
  return (metadata.ownerReferences ?? []).map(({ apiVersion, kind, name }) => {
    const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    const found = kinds.find((each) => each.kind === kind && each.root === root);
    return {
      kind,
      name,
      ...(found !== undefined && { path: `${listPath(found, namespace)}/${encodeURIComponent(name)}` }),
    };
  });
}

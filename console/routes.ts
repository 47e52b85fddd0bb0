import type { FastifyInstance, FastifyRequest } from 'fastify';
import { stringify } from 'yaml';
import { USAGE_PATH } from '../base/usage-report.ts';
import { undeleteWithNotes } from '../history/by-request/revert.ts';
import { type KubeClient, successOf } from '../kube-client/client.ts';
import { type Kind, listPath, readKinds } from '../kube-client/kinds.ts';
import { lineDiff } from '../kube-client/objects/line-diff.ts';
import { isSecret, masked } from '../kube-client/objects/secrets.ts';
import type { StoredObject } from '../kube-client/objects/stored-object.ts';
import { askPast, servedPast } from '../kube-client/past.ts';
import { StatusError } from '../kube-client/status-error.ts';
import { UsageReader } from '../kube-client/usage/reader.ts';
import { isAllowed, type Right } from './cluster/access.ts';
import { readEvents } from './cluster/events.ts';
import { currentObject, historyOf, versionAt } from './cluster/history.ts';
import { objectPath } from './cluster/object-path.ts';
import { pulse } from './cluster/pulse.ts';
import { planUpdate, restore } from './cluster/restore.ts';
import { statusSummary } from './cluster/status.ts';
import { objectTree } from './cluster/tree.ts';
import { readUsage } from './cluster/usage.ts';
import { CONSOLE_LIMITS } from './limits.ts';
import type {
  ApiServerState,
  BackupState,
  DeletedObjects,
  DiffLine,
  History,
  ObjectTree,
  ObjectView,
  Pulse,
  Reversion,
  SessionInfo,
  StoreState,
  Undeletion,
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
const SEE_MEMBERS: Right = { get: '/metrics' };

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
      isAllowed(api, { get: USAGE_PATH }),
      kill !== undefined && isAllowed(api, 'everything'),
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
    if (state === null || state.isProven || (await isAllowed(session.api, 'everything'))) return state;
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
    await demand(
      sessionOf(request).api,
      'everything',
      'kill an instance: that requires all permissions in the cluster',
    );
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
  deletedRoutes(app, sessionOf);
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
      resourceVersion: metadata.resourceVersion ?? '',
      yaml: yamlOf(reveals(request) ? object : masked(object)),
      isSecret: isSecret(object),
      status: statusSummary(object),
      owners: ownersOf(object, path.namespace, await kindsOf(session)),
      events: byObject.get(metadata.uid ?? '') ?? [],
    };
  });

  app.get<ObjectQuery>('/api/history', async (request): Promise<History> => {
    return historyOf(sessionOf(request).api, objectPath(request.query['path']), request.query['from'], {
      reveals: reveals(request),
    });
  });

  app.get<ObjectQuery>('/api/diff', async (request): Promise<readonly DiffLine[]> => {
    const { api } = sessionOf(request);
    const { status, before: older, after: newer } = request.query;
    const path = objectPath(request.query['path']);
    await currentObject(api, path); // only users that may get the object can read its history
    const [before, after] = await Promise.all([versionAt(api, path, older), versionAt(api, path, newer)]);
    const [old, now] = reveals(request) ? [before, after] : [masked(before), masked(after, before)];
    return lineDiff(comparable(old, status !== undefined), comparable(now, status !== undefined));
  });

  app.get<ObjectQuery>('/api/revert', async (request): Promise<Reversion> => {
    const { path, version } = request.query;
    const {
      current,
      wanted,
      notes,
      isWithheld = false,
    } = await planUpdate(sessionOf(request).api, objectPath(path), version);
    const [now, next] = reveals(request) ? [current, wanted] : [masked(current), masked(wanted, current)];
    const lines = lineDiff(comparable(now, false), comparable(next, false));
    return { lines, notes, isWithheld, seen: current.metadata.resourceVersion ?? '' };
  });

  app.post('/api/restore', async (request) => {
    const { path, version, seen } = (request.body ?? {}) as Readonly<Record<string, unknown>>;
    return { resourceVersion: await restore(sessionOf(request).api, objectPath(path), version, seen) };
  });
}

function deletedRoutes(app: FastifyInstance, sessionOf: (request: FastifyRequest) => Session): void {
  app.get<ObjectQuery>('/api/deleted', async (request): Promise<DeletedObjects> => {
    const { namespace = '', since } = request.query;
    return (await askPast(sessionOf(request).api, 'deleted', { namespace, since })) as DeletedObjects;
  });

  app.post('/api/undelete', async (request): Promise<Undeletion> => {
    const body = (request.body ?? {}) as Readonly<Record<string, unknown>>;
    const text = (field: string): string | undefined => (body[field] === undefined ? undefined : String(body[field]));
    const parameters = {
      ...Object.fromEntries(['group', 'resource', 'namespace', 'name', 'at'].map((field) => [field, text(field)])),
      dryRun: body['dryRun'] === true ? 'All' : undefined,
      skipExisting: body['skipExisting'] === true ? 'true' : undefined,
    };
    return undeleteWithNotes(servedPast(sessionOf(request).api), parameters);
  });
}

/** Checks that the user has a right. Errors: StatusError 403. */
async function demand(api: KubeClient, right: Right, what: string): Promise<void> {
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

/** Formats an object as kubectl does, without managedFields. The history shows that information. */
function yamlOf({ metadata: { managedFields: _, ...metadata }, apiVersion, kind, ...rest }: StoredObject): string {
  // YAML 1.1 quotes words such as `on` and `no`, which Kubernetes reads as booleans.
  return stringify(
    { apiVersion, kind, metadata, ...rest },
    { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false },
  );
}

/** Returns the YAML without the fields that change in every version, and without the status unless it is requested. */
function comparable({ metadata, status, ...rest }: StoredObject, withStatus: boolean): string {
  const { resourceVersion: _, generation: __, ...kept } = metadata;
  return yamlOf({ metadata: kept, ...rest, ...(withStatus && { status }) });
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

import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify';
import type { KvClientOptions } from '../etcd-client/grpc-client.ts';
import { limitRequestWait } from '../io/request-wait.ts';
import type { ApiServers, Identity } from '../kube-client/access.ts';
import { StatusError } from '../kube-client/status-error.ts';
import { type Asset, readAssets } from './assets.ts';
import { userName } from './cluster/access.ts';
import type { ClusterArchive } from './cluster/archive.ts';
import { foreignRequest, SECURITY_HEADERS } from './guard.ts';
import { CONSOLE_LIMITS } from './limits.ts';
import { pastRoutes } from './past-routes.ts';
import { type Capabilities, routes } from './routes.ts';
import { type Credentials, type KeptSession, type Session, Sessions } from './sessions.ts';
import { type ObserveBackup, StoreMembers } from './store/members.ts';

export interface ConsoleOptions {
  /** The port on 127.0.0.1. With 0, a free port is chosen. */
  readonly port: number;
  readonly apiServers: ApiServers;
  /** The identity of a browser that signs in with the link. */
  readonly identity: Identity;
  /** The connection to the store. If undefined, members are not shown. */
  readonly store?: KvClientOptions;
  readonly observeBackup?: ObserveBackup;
  /** Has the past of a cluster whose API server has none. */
  readonly archive?: ClusterArchive;
  /** Kills the named instance and reports whether it exists. If undefined, the page does not offer this action. */
  readonly kill?: (name: string) => boolean;
  /** Lets the sessions of links outlast the process: those of the last one, and the function that stores them. */
  readonly kept?: { readonly sessions: readonly KeptSession[]; save(sessions: readonly KeptSession[]): Promise<void> };
  /** Called with the next sign-in link after one was used. */
  readonly onSignIn?: (user: string, nextLink: string) => void;
}

export interface RunningConsole {
  readonly url: string;
  /** A single-use sign-in link. */
  readonly link: string;
  close(): Promise<void>;
}

/** Starts the console's server. Errors: listen errors, such as EADDRINUSE. */
export async function startConsole(options: ConsoleOptions): Promise<RunningConsole> {
  const sessions = new Sessions(options.apiServers);
  sessions.resume(options.kept?.sessions ?? [], options.identity);
  const members = options.store === undefined ? undefined : new StoreMembers(options.store, options.observeBackup);
  const app = fastify({
    bodyLimit: CONSOLE_LIMITS.maxBodyBytes,
    requestTimeout: CONSOLE_LIMITS.requestMs,
    forceCloseConnections: true,
  });
  app.server.maxConnections = CONSOLE_LIMITS.maxConnections;
  limitRequestWait(app.server, CONSOLE_LIMITS.requestMs);
  const close = async (): Promise<void> => {
    await app.close();
    sessions.close();
    await members?.close();
  };
  try {
    protect(app);
    serveAssets(app, await readAssets());
    signIn(app, sessions, options);
    routes(app, (request) => sessionOf(sessions, request), {
      ...(members !== undefined && { members }),
      ...(options.kill !== undefined && { kill: options.kill }),
    } satisfies Capabilities);
    pastRoutes(app, (request) => sessionOf(sessions, request), options.archive);
    const url = await app.listen({ host: '127.0.0.1', port: options.port });
    const linkOf = (): string => `${url}/#sign-in=${sessions.code}`;
    return {
      url,
      get link() {
        return linkOf();
      },
      close: () => (options.kept?.save(sessions.kept()) ?? Promise.resolve()).finally(close),
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Installs the rules for all requests: they must come from the console's own page, and errors are one sentence. */
function protect(app: FastifyInstance): void {
  app.addHook('onRequest', async (request, reply) => {
    reply.headers(SECURITY_HEADERS);
    const why = foreignRequest(request.method, request.headers);
    if (why !== undefined) throw new StatusError(403, why);
  });
  app.setNotFoundHandler((_, reply) => reply.code(404).send({ message: 'not found' }));
  app.setErrorHandler((error: Error & { readonly statusCode?: number }, _, reply) => {
    const status = error instanceof StatusError ? error.status : (error.statusCode ?? 500);
    reply.code(status).send({ message: error.message });
  });
}

function serveAssets(app: FastifyInstance, assets: ReadonlyMap<string, Asset>): void {
  for (const [path, { type, bytes }] of assets) app.get(path, async (_, reply) => reply.type(type).send(bytes));
}

/**
 * Cookies are shared by all ports of a host. The name includes the port so that two consoles do not sign each other
 * out.
 */
const cookieName = ({ socket }: FastifyRequest): string => `keelson-console-${socket.localPort}`;

function credentialsOf(request: FastifyRequest): Credentials {
  const prefix = `${cookieName(request)}=`;
  const cookies = (request.headers.cookie ?? '').split(/; */);
  const cookie = cookies.find((each) => each.startsWith(prefix))?.slice(prefix.length) ?? '';
  return { cookie, key: String(request.headers['x-console-key'] ?? '') };
}

/** Returns the request's session. Errors: StatusError 401. */
function sessionOf(sessions: Sessions, request: FastifyRequest): Session {
  const session = sessions.find(credentialsOf(request));
  if (session === undefined) throw new StatusError(401, 'sign in first');
  return session;
}

const NO_TOKEN = 'invalid token: it is empty or has illegal characters';
const BAD_TOKEN = 'the cluster does not accept this token; it may have expired';
const USED_LINK = 'this link was used already, or belongs to another console';

/**
 * Registers sign-in. The link's code signs in as the console's own user; a bearer token signs in as any cluster user.
 */
function signIn(app: FastifyInstance, sessions: Sessions, { identity, kept, onSignIn }: ConsoleOptions): void {
  app.post('/api/sign-in', { bodyLimit: CONSOLE_LIMITS.maxSignInBytes }, async (request, reply) => {
    const { code, token } = (request.body ?? {}) as { readonly code?: unknown; readonly token?: unknown };
    const isToken = typeof token === 'string';
    if (isToken && !/^[\x21-\x7e]+$/.test(token)) throw new StatusError(401, NO_TOKEN);
    const isCode = !isToken && typeof code === 'string';
    if (!isToken && !(isCode && sessions.isCode(code))) throw new StatusError(401, USED_LINK);
    const api = sessions.clientOf(isToken ? { token } : identity);
    const user = await userName(api).catch((error: unknown) => {
      api.close();
      throw isToken && error instanceof StatusError && error.status === 401 ? new StatusError(401, BAD_TOKEN) : error;
    });
    // Redeem the code last, so that the link stays valid if no API server responds. Two browsers may race to this
    // point.
    if (isCode && !sessions.redeem(code)) {
      api.close();
      throw new StatusError(401, USED_LINK);
    }
    // A browser has one cookie, and so one session.
    sessions.end(credentialsOf(request));
    const { cookie, key } = sessions.open(user, api, { isOfLink: isCode });
    await kept?.save(sessions.kept());
    if (isCode) onSignIn?.(user, `http://${request.headers.host}/#sign-in=${sessions.code}`);
    setCookie(request, reply, cookie, CONSOLE_LIMITS.sessionIdleMs / 1000);
    return { key };
  });
  app.post('/api/sign-out', async (request, reply) => {
    sessions.end(credentialsOf(request));
    await kept?.save(sessions.kept());
    setCookie(request, reply, '', 0);
    return {};
  });
}

function setCookie(request: FastifyRequest, reply: FastifyReply, value: string, maxAgeSeconds: number): void {
  reply.header(
    'set-cookie',
    `${cookieName(request)}=${value}; Path=/; HttpOnly; SameSite=Strict; Max-Age=${maxAgeSeconds}`,
  );
}

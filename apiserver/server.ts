import type { Registry } from 'prom-client';
import type { ServerSettings } from './composition/options.ts';
import { buildServerCore, type ServerCore } from './composition/server-core.ts';
import type { WorkerRole } from './composition/worker.ts';
import type { Presence } from './controller-runner/leadership.ts';
import type { ApiRequest } from './handlers/api-request.ts';
import type { Reply } from './handlers/reply.ts';
import type { GuardedSockets } from './http/guarded-sockets.ts';
import { type SharedPort, serveApi } from './http/serve.ts';
import type { ServingTls } from './http/serving-tls.ts';
import { QuorumMonitor } from './store/quorum-monitor.ts';

export interface ApiServerOptions extends Omit<ServerSettings, 'clientCaPem' | 'quorum'> {
  readonly worker?: (WorkerRole & SharedPort) | undefined;
  readonly bindAddress: string;
  /** The port to listen on. With 0, a free port is chosen. */
  readonly port: number;
  /**
   * Frees the port from another server. It is called when this one is ready, so that clients are refused only briefly.
   * The process must end if it fails.
   */
  readonly takePort?: ((host: string, port: number) => Promise<void>) | undefined;
  /** The TLS settings, including the CA that verifies client certificates. */
  readonly tls: ServingTls & { readonly clientCa: string };
  /** Default: no certificate is revoked. */
  readonly guarded?: GuardedSockets | undefined;
  /** Lets a standby take over the controllers as soon as their server exits. Absent: it waits for the lease. */
  readonly presence?: (port: number) => Presence;
  /**
   * Serves paths outside the Kubernetes API on the same port, with their own authentication. Returns undefined for all
   * other requests, and never rejects.
   */
  readonly ownRoutes?: (request: ApiRequest, audit: ServerCore['audit']) => Promise<Reply> | undefined;
  /** Whether the server ends watches and connections while it cannot reach a majority of the store. */
  readonly monitorsQuorum?: boolean;
  /** Adds the metrics of the process. If absent, /metrics omits them. */
  readonly collectProcess?: (metrics: Registry) => void;
}

export interface ApiServer {
  readonly url: string;
  readonly audit: ServerCore['audit'];
  /**
   * Resolves when the server is ready for requests: its caches are filled and the default objects exist. /readyz
   * reports the same.
   */
  readonly ready: Promise<void>;
  /** How many connections are open. */
  readonly connections: () => Promise<number>;
  /**
   * Replaces the certificates for new connections. Errors: those of `tls.createSecureContext`, in which case nothing
   * changes.
   */
  useTls(tls: ServingTls): void;
  /** Switches to other issuers once they have been discovered. */
  readonly useIssuers: ServerCore['useIssuers'];
  /** Replaces the authorizers. Errors: Error if one needs a restart, in which case nothing changes. */
  readonly useAuthorizers: ServerCore['useAuthorizers'];
  readonly loadsOf: ServerCore['loadsOf'];
  readonly findProblem: ServerCore['findProblem'];
  readonly followSigned: ServerCore['followSigned'];
  /** Fails /readyz, keeps serving for the shutdown delay, then drains and stops. */
  close(): Promise<void>;
}

/**
 * Starts one API server; resolves as soon as it listens. Any number may run on one store. Errors: EADDRINUSE and its
 * kin.
 */
export async function startApiServer(options: ApiServerOptions): Promise<ApiServer> {
  const { bindAddress, port, tls, logger, ownRoutes, takePort } = options;
  const clock = options.storeClock ?? options.clock;
  const quorum = options.monitorsQuorum
    ? new QuorumMonitor({ ...options, clock, readyMs: options.tuning?.storeReadyMs })
    : undefined;
  const core = buildServerCore({ ...options, quorum, clientCaPem: tls.clientCa });
  options.collectProcess?.(core.metrics);
  if (takePort !== undefined) await core.start(port, options.presence?.(port)).then(() => takePort(bindAddress, port));
  const socket = await serveApi({
    ...options.tuning,
    handler:
      ownRoutes === undefined ? core.handle : (request) => ownRoutes(request, core.audit) ?? core.handle(request),
    host: bindAddress,
    port,
    tls,
    guarded: options.guarded,
    worker: options.worker,
    logger,
    clock,
    accounts: options.clock.afterMicrotasks && core.accounts,
    stop: () => {
      core.stop();
      quorum?.stop();
    },
  });
  // The previous server has removed the address from the endpoints.
  const ready = takePort ? core.announce() : core.start(socket.port, options.presence?.(socket.port));
  // Callers that do not wait for it can poll /readyz.
  ready.then(() => quorum?.start(socket.dismissClients)).catch(() => undefined);
  return {
    url: `https://${bindAddress.includes(':') ? `[${bindAddress}]` : bindAddress}:${socket.port}`,
    ready,
    audit: core.audit,
    connections: socket.connections,
    useTls: (changed) => {
      socket.useTls(changed);
      core.useCas(changed);
    },
    findProblem: core.findProblem,
    followSigned: core.followSigned,
    useIssuers: core.useIssuers,
    loadsOf: core.loadsOf,
    useAuthorizers: core.useAuthorizers,
    close: async () => {
      core.retire();
      await socket.close();
      await core.close();
    },
  };
}

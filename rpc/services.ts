import type { AuthClient } from '../etcd-client/auth-client.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import { authService } from './auth.ts';
import { clusterService } from './cluster.ts';
import { electionService } from './concurrency/election.ts';
import { lockService } from './concurrency/lock.ts';
import { healthService, type ServingState } from './health.ts';
import { kvService } from './kv.ts';
import { leaseService } from './lease.ts';
import { RPC_LIMITS } from './limits.ts';
import { maintenanceService } from './maintenance.ts';
import { guardedMethod, type MethodGuard } from './method-guard.ts';
import { servicesNotServed } from './not-served.ts';
import type { MethodHandler } from './service.ts';
import { watchService } from './watch.ts';

/** The store to serve and the settings for its calls. */
export interface ServedStore extends MethodGuard {
  readonly kv: KvClient;
  /** Undefined if users and roles cannot be managed. */
  readonly auth: AuthClient | undefined;
  readonly extraMethods?: readonly MethodHandler[];
  readonly state: ServingState;
  /** Whether clients must present certificates, whose common names can identify users. */
  readonly trustsCertificates: boolean;
  /** Maximum size of a write request (etcd's --max-request-bytes). */
  readonly maxRequestBytes: number;
}

/** Returns the handlers of all methods, for any transport. */
export function etcdHandlers(store: ServedStore): readonly MethodHandler[] {
  const { kv, auth, state, maxRequestBytes } = store;
  const maxMessageBytes = maxRequestBytes + RPC_LIMITS.grpcOverheadBytes;
  const served = [
    ...kvService(kv, maxRequestBytes),
    ...watchService(kv),
    ...leaseService(kv),
    ...clusterService(kv),
    ...maintenanceService(kv),
    ...lockService(kv),
    ...electionService(kv),
    ...(store.extraMethods ?? []),
    ...(auth === undefined ? servicesNotServed() : authService(auth)),
  ];
  const all = [...served, ...healthService(state)];
  return all.map((handler) => guardedMethod({ ...handler, maxMessageBytes }, store));
}

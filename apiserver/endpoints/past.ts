/** The interface of the module that serves `/keelson/v1`. The caller of the server provides it: `history/in-store`. */

import type { Clock } from '../../io/interfaces.ts';
import type { Admission } from '../admission/plugin.ts';
import type { ClusterIps } from '../allocation/cluster-ips.ts';
import type { NodePorts } from '../allocation/node-ports.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Exchange } from '../filters/exchange.ts';
import type { PastOperation } from '../filters/past-route.ts';
import type { Reply } from '../handlers/reply.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { Registry } from '../registry/registry.ts';
import type { Features } from '../scheme/features.ts';
import type { ObjectStore } from '../store/object-store.ts';

/** The parts of the server that it may use. */
export interface PastServices {
  readonly store: ObjectStore;
  readonly catalog: Catalog;
  readonly features: Features;
  readonly admission: Admission;
  readonly pools: { readonly ips: ClusterIps; readonly ports: NodePorts; readonly registry: Registry };
  /** The clock of the store, which runs even if a test controls that of the API. */
  readonly clock: Clock;
  readonly authorizer: Authorizer;
  readonly isFork: boolean;
  readonly stopping: AbortSignal;
}

/** Responds to a request about the past. Errors: ApiError. */
export type ServePast = (exchange: Exchange, operation: PastOperation) => Promise<Reply>;

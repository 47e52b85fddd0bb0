import type { Priority } from '../api/apiregistration/priorities.ts';
import type { JsonObject } from '../scheme/json.ts';

/** A version of a group that another API server serves. */
export interface RemoteVersion {
  readonly group: string;
  readonly version: string;
  /** The resources, in the format of APIGroupDiscoveryList. */
  readonly resources: readonly JsonObject[];
  /** Whether the server is unreachable and this is its last known state. */
  readonly isStale: boolean;
}

/** The source of other servers' APIs for discovery and OpenAPI. `generation` increases with every change. */
export interface RemoteDocumentSource {
  readonly generation: number;
  /** The priorities that users have set in APIServices, also for local versions, by the APIService's name. */
  readonly priorities?: ReadonlyMap<string, Priority>;
  versions(): readonly RemoteVersion[];
  openApiV3(): ReadonlyMap<string, JsonObject>;
  openApiV2(): readonly JsonObject[];
}

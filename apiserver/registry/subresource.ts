import type { Random } from '../../base/random.ts';
import type { FieldError } from '../errors.ts';
import type { RequestContext } from '../request.ts';
import type { Availability, Features } from '../scheme/features.ts';
import type { JsonObject, KubeObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import type { Column } from './column.ts';

/** A subresource. The four types differ in what a request carries, and so in what admission sees. */
export type Subresource = PartSubresource | ViewSubresource | ActionSubresource | ConnectSubresource;

interface Named {
  readonly name: string;
  readonly verbs: readonly ('get' | 'update' | 'patch' | 'create' | 'delete')[];
  /** When a subresource of a built-in kind is served. Default: always. */
  readonly availability?: Availability;
}

/** The kind that a subresource's requests carry: Scale, Eviction, PodExecOptions. */
export interface SubresourceKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly schema: Schema;
  readonly otherVersions?: readonly string[];
}

/** Carries the whole parent and changes one part of it: `/status`, `/finalize`, `/resize`. */
export interface PartSubresource extends Named {
  readonly type: 'part';
  readonly kind?: never;
  /** False for the endpoints at which kube-apiserver serves no Table. */
  readonly hasTable?: boolean;
  /** Keeps in `next` the part that may change, and copies the rest from `old`. */
  readonly prepareForUpdate: (next: KubeObject, old: KubeObject, nowMs: number) => void;
  readonly validateUpdate?: (next: KubeObject, old: KubeObject) => readonly FieldError[];
  /** Replaces the strategy's warnings. */
  readonly warnings?: (next: KubeObject, old: KubeObject) => readonly string[];
  /** The fields that a write does not change, and for which it records no manager: `spec`, `metadata.labels`. */
  readonly resetFields?: readonly string[];
}

/** Reads and writes the parent as an object of another kind: `/scale`. */
export interface ViewSubresource extends Named {
  readonly type: 'view';
  readonly kind: SubresourceKind;
  readonly view: View;
  /** The columns of `kubectl get --subresource`. */
  readonly columns: readonly Column[];
  /** Validates the parent after a write. */
  readonly validateUpdate?: (next: KubeObject, old: KubeObject) => readonly FieldError[];
  /** The parent's field with the number of replicas. Default: `spec.replicas`. */
  readonly replicasAt?: string;
}

/** Acts on a POST whose body is not stored: `/binding`, `/eviction`, `/token`. */
export interface ActionSubresource extends Named {
  readonly type: 'action';
  readonly kind: SubresourceKind;
  /** The response is the body, so it gets managers like a created object. */
  readonly returnsBody?: boolean;
  /** The result depends only on `changeParent`, so a cached parent serves, which saves a round trip between members. */
  readonly acceptsStaleParent?: boolean;
  /** `create` writes through `cluster`, which verifies nothing that admission has read. That is done before it. */
  readonly writesAsServer?: boolean;
  /** Fills in the defaults that are part of decoding the body. */
  readonly defaults?: (body: KubeObject) => void;
  /** Checks the body and fills in its defaults, between mutating and validating admission. Errors: ApiError. */
  readonly prepare?: (body: KubeObject, parent: KubeObject) => void;
  /** Returns the response. Errors: ApiError. */
  readonly create: (body: KubeObject, parent: KubeObject, action: Action) => Promise<KubeObject>;
}

/** The request of an action, and its means. */
export interface Action {
  readonly context: RequestContext;
  readonly dryRun: boolean;
  readonly cluster: Cluster;
  /** Stores the result of `change` for the current parent, without strategy and admission. Errors: ApiError. */
  readonly changeParent: (change: (current: KubeObject) => KubeObject) => Promise<KubeObject>;
  readonly features?: Features;
}

/** Passes the request to another server: `/exec`, `/log`, `/proxy`. */
export interface ConnectSubresource extends Named {
  readonly type: 'connect';
  /** The options that admission sees. Absent for `/log`, which is an ordinary read. */
  readonly kind?: SubresourceKind;
  readonly connect: Connect;
}

/** An object seen as one of another kind. Neither function changes its arguments. */
export interface View {
  /** Called before `read` for a GET. Errors: ApiError for a parent that can only be written through the view. */
  readonly checkReadable?: (parent: KubeObject) => void;
  readonly read: (parent: KubeObject) => KubeObject;
  readonly write: (parent: KubeObject, body: KubeObject) => KubeObject;
}

/** Reads an object for a subresource that needs others than its parent. Errors: ApiError 404. */
export type ReadObject = (resource: ResourceName, namespace: string, name: string) => Promise<KubeObject>;

interface ResourceName {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
}

/**
 * The cluster, for a subresource that does more than change its parent (Eviction). It acts as the server itself.
 * Errors: ApiError.
 */
export interface Cluster {
  readonly read: ReadObject;
  /** The objects of a namespace; none for a resource that is not served. */
  readonly list: (resource: ResourceName, namespace: string) => Promise<readonly KubeObject[]>;
  /** Reads, changes and writes, retrying on conflicts. `change` may throw. */
  readonly update: (
    resource: ResourceName,
    object: KubeObject,
    change: (current: KubeObject) => KubeObject,
  ) => Promise<KubeObject>;
  /** Returns the resource version of the deletion. */
  readonly delete: (resource: ResourceName, object: KubeObject, options: JsonObject) => Promise<string | undefined>;
  /** Returns the current time in the format of metadata timestamps. */
  readonly now: () => string;
}

/** The part of a request that is forwarded to another server. */
export interface ConnectRequest {
  readonly namespace: string;
  /** The name as it appears in the path. For a proxy it may include a scheme and port (`https:web:8443`). */
  readonly name: string;
  readonly query: URLSearchParams;
  /** The rest of the path after the subresource, with its slash. */
  readonly path: string;
  readonly read: ReadObject;
  /** Picks one of several servers that could serve the request. */
  readonly random: Random;
  /** The address types to reach kubelets by, in order of preference. Default: kube-apiserver's. */
  readonly kubeletAddressTypes?: readonly string[] | undefined;
  readonly podLog?: PodLog | undefined;
  /** Set if this server simulates nodes. */
  readonly isSimulatedNode?: ((name: string | undefined) => boolean) | undefined;
}

/** Returns a container's log, or undefined if its kubelet has it. `query` is a kubelet's. Errors: ApiError. */
export type PodLog = (pod: KubeObject, container: string, query: URLSearchParams) => Written | undefined;

/** The server that a request is forwarded to. */
export interface Destination {
  /** For `kubelet`, the kubelet credentials are used and the address comes from the Node. */
  readonly server: 'kubelet' | 'workload';
  /** The node of a kubelet. */
  readonly nodeName?: string;
  readonly scheme: 'http' | 'https';
  readonly host: string;
  /** '' means the scheme's default port. */
  readonly port: string;
  /** Path and query, as they are sent. */
  readonly path: string;
  /** Whether to skip verifying the other server's certificate. */
  readonly isInsecure?: boolean;
  /**
   * Whether the client's own request is forwarded, with its headers. It never goes to the API server's machine, even if
   * a host name resolves to it.
   */
  readonly isProxied?: boolean;
  /** Whether the kubelet serves the WebSocket protocols that its container runtime lacks. */
  readonly translatesWebSockets?: boolean;
}

/** A response that needs no other server. */
export interface Written {
  readonly text: string;
  /** Keeps the response open. */
  readonly sequel?: {
    /** The revision of the parent that `text` is from. */
    readonly revision: number;
    /** Returns the text to add for a state of the parent, which is undefined once it is deleted. */
    readonly next: (parent: KubeObject | undefined) => { readonly text: string; readonly isLast: boolean };
  };
}

/** A subresource that another server serves: the kubelet (logs, exec …) or a workload (proxy). */
export interface Connect {
  /**
   * `stream`: both sides talk after an upgrade; `read`: a text is fetched; `proxy`: any request, with any method and
   * path.
   */
  readonly type: 'stream' | 'read' | 'proxy';
  /** Query parameters, for OpenAPI. */
  readonly parameters: Readonly<Record<string, 'string' | 'boolean' | 'integer'>>;
  /** Finds the destination. Returns undefined if there is none yet and that is not an error. Errors: ApiError. */
  readonly locate: (request: ConnectRequest) => Promise<Destination | Written | undefined>;
}

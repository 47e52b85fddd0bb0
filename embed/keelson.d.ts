/// <reference lib="esnext.disposable" />

import type { Faults } from '../fault-injection/types.d.ts';

export type * from '../fault-injection/types.d.ts';

/** A whole control plane in this process: store members, API servers, controllers, a scheduler and simulated nodes. */
export interface Cluster extends AsyncDisposable, Disposable {
  /**
   * The path of a kubeconfig for the administrator: for KUBECONFIG, `kubectl --kubeconfig`, or `loadFromFile` of a
   * client library.
   */
  readonly kubeconfig: string;
  /** The URL of the first API server: `https://127.0.0.1:…`. */
  readonly url: string;
  /** The address in the kubeconfigs, which leads to any running API server. With one member it equals `url`. */
  readonly balancerUrl: string;
  /** The URLs of all API servers. */
  readonly urls: readonly string[];
  /** The etcd v3 API URL of each member: `http://127.0.0.1:…`, or in a fork `unix://…`. */
  readonly etcdEndpoints: readonly string[];
  /** The certificate of the CA that signed the servers' certificates, as PEM. */
  readonly ca: string;
  /** Writes a new kubeconfig for another user, who authenticates with a client certificate, and returns its path. */
  kubeconfigOf(user: ClusterUser): Promise<string>;
  /**
   * Applies manifests on the server: YAML or JSON text, or objects. When it resolves, every running API server serves
   * the kinds that they define. An object may have been read from a server, or have only a `generateName`. Rejects with
   * an `ApplyError` if the server rejects an object.
   */
  apply(manifests: string | object | readonly object[]): Promise<void>;
  /**
   * Registers an admission or conversion webhook on 127.0.0.1, and issues its certificate. With `handle` the cluster
   * serves it; otherwise the caller listens on its `port`. When it resolves, every running API server calls it.
   */
  addWebhook(options: WebhookOptions): Promise<Webhook>;
  /**
   * Routes the API servers' calls to a Service, for its webhooks and APIServices, to a port of 127.0.0.1, and issues a
   * certificate for the Service's name. The cluster must have simulated nodes and no others.
   */
  routeService(route: ServiceRoute): Promise<LocalServer>;
  /**
   * Advances the clock of the API servers and controllers, and resolves when everything due in that period has run, in
   * order. An hour of a CronJob's schedule takes about a second. Requests and watches whose timeouts fall in the period
   * end as they would in real time.
   */
  advance(milliseconds: number): Promise<void>;
  /** The current time of the API servers. */
  now(): Date;
  /**
   * Stops the member with this zero-based index and its API server, as if their machine went down. Starting it again
   * restores it with its data.
   */
  stopMember(index: number): Promise<void>;
  startMember(index: number): Promise<void>;
  /** Injects faults, and records requests. Without the option `faults`, its methods fail with a TypeError. */
  readonly faults: Faults;
  /** Describes a cluster that was started with the option `fork`. */
  readonly fork: Fork | undefined;
  /** Stops the cluster and removes its temporary files. Further calls do nothing. `await using` calls it too. */
  stop(): Promise<void>;
}

/** The error of `apply` and `startCluster` for an object that the API server rejected. */
export interface ApplyError extends Error {
  /** The Status that the server returned. */
  readonly status: {
    readonly code: number;
    readonly reason?: string;
    readonly message: string;
    readonly details?: {
      readonly causes?: readonly { readonly reason?: string; readonly message?: string; readonly field?: string }[];
    };
  };
}

/** The port and certificate of a server on 127.0.0.1 that the API servers call. */
export interface LocalServer {
  readonly port: number;
  /** The serving certificate, its key and its CA, as PEM. */
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
  /** A folder with the same as `tls.crt`, `tls.key` and `ca.crt`, as controller-runtime expects them. */
  readonly certDir: string;
  /** Removes the registration, and resolves when no running API server calls the port any more. */
  remove(): Promise<void>;
}

export interface Webhook extends LocalServer {
  readonly url: string;
}

export interface ServiceRoute {
  /** Default: `default`. */
  readonly namespace?: string;
  readonly name: string;
  /** The local port. Default: a free one. */
  readonly port?: number;
}

export type WebhookOptions = AdmissionWebhookOptions | ConversionWebhookOptions;

interface WebhookAddress {
  /** Default: a free port. */
  readonly port?: number;
  readonly path?: string;
}

/** The fields after `handle` are those of a webhook in admissionregistration.k8s.io/v1, and have their defaults. */
export interface AdmissionWebhookOptions extends WebhookAddress {
  readonly type: 'validating' | 'mutating';
  /**
   * Allows the request unless it returns `allowed: false`. A mutating webhook changes `request.object` in place. An
   * error is a failed call, to which `failurePolicy` applies.
   */
  // biome-ignore lint/suspicious/noConfusingVoidType: a function without a return statement has this type.
  readonly handle?: (request: AdmissionRequest) => AdmissionResult | void | Promise<AdmissionResult | void>;
  /** The name of the webhook and its configuration, with at least two dots. Default: `webhook-N.keelson.test`. */
  readonly name?: string;
  readonly rules: readonly {
    readonly apiGroups: readonly string[];
    readonly apiVersions: readonly string[];
    readonly operations: readonly string[];
    readonly resources: readonly string[];
    readonly scope?: string;
  }[];
  readonly failurePolicy?: 'Fail' | 'Ignore';
  readonly matchPolicy?: 'Equivalent' | 'Exact';
  readonly namespaceSelector?: object;
  readonly objectSelector?: object;
  readonly matchConditions?: readonly { readonly name: string; readonly expression: string }[];
  /** Default: None. */
  readonly sideEffects?: 'None' | 'NoneOnDryRun';
  readonly timeoutSeconds?: number;
  /** Only for a mutating webhook. */
  readonly reinvocationPolicy?: 'Never' | 'IfNeeded';
}

/** The `request` of an AdmissionReview in admission.k8s.io/v1. */
export interface AdmissionRequest {
  readonly uid: string;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly subResource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly userInfo: { readonly username?: string; readonly groups?: readonly string[] };
  /** Null for a deletion. */
  readonly object: ApiObject | null;
  readonly oldObject: ApiObject | null;
  readonly dryRun?: boolean;
}

export interface AdmissionResult {
  /** Default: true. */
  readonly allowed?: boolean;
  /** The message and HTTP status of a denial. */
  readonly message?: string;
  readonly code?: number;
  readonly warnings?: readonly string[];
}

export interface ConversionWebhookOptions extends WebhookAddress {
  readonly type: 'conversion';
  /** The name of the CustomResourceDefinition, which must exist. */
  readonly crd: string;
  /** Returns the object for another `apiVersion`, or changes it in place. Its `apiVersion` is set afterwards. */
  // biome-ignore lint/suspicious/noConfusingVoidType: a function without a return statement has this type.
  readonly handle?: (object: ApiObject, apiVersion: string) => ApiObject | void | Promise<ApiObject | void>;
}

/** An object of any kind. */
export interface ApiObject {
  apiVersion: string;
  kind: string;
  metadata: {
    name?: string;
    namespace?: string;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    [field: string]: unknown;
  };
  [field: string]: unknown;
}

export interface ClusterUser {
  readonly name: string;
  readonly groups?: readonly string[];
}

export interface ClusterOptions {
  /** The Kubernetes release whose API is served, from `'1.34'` to `'1.38'`. Default: `dataDir`'s, or `'1.37'`. */
  readonly emulatedVersion?: '1.34' | '1.35' | '1.36' | '1.37' | '1.38' | (string & {});
  /** Number of store members, each with an API server: 1, 3, 5 … Default: 1. */
  readonly members?: number;
  /** Number of simulated nodes, from 0 to 10,000. Their Pods change status, but no containers run. Default: 1. */
  readonly nodes?: number;
  /**
   * Files, or folders of `.yaml`, `.yml` and `.json` files with their sub-folders, that are applied before the call
   * resolves; Namespaces and CustomResourceDefinitions first. A `kustomization.yaml` stands for its `resources`.
   */
  readonly manifests?: string | readonly string[];
  /** Flags of `keelson apiserver`, without the dashes: `{ 'runtime-config': 'api/all=true' }`. */
  readonly flags?: Readonly<Record<string, string | number | boolean>>;
  /**
   * Makes a run reproducible: the clock starts at a fixed time and moves only with `advance`, and names, UIDs and other
   * random values are the same for the same seed. From 0 to 4294967295. Requires a single member without `dataDir`.
   */
  readonly seed?: number;
  /** Keeps the data in this directory, which a later call opens again. Default: everything is in memory. */
  readonly dataDir?: string;
  /** A file that the logs are appended to. Default: nothing is logged. */
  readonly logFile?: string;
  /** Enables `cluster.faults`. Default: false. */
  readonly faults?: boolean;
  /**
   * Starts with the objects of another cluster, whose Nodes are simulated. A string stands for `{ file }`. The default
   * of `emulatedVersion` is then the source's release. Excludes `nodes` and `dataDir`.
   */
  readonly fork?: string | ForkSource;
}

/** The source of a fork: one of `file`, `backupUrl` and `kubeconfig`. The fields are the flags of `keelson fork`. */
export interface ForkSource {
  /** A saved fork, or a snapshot of Keelson or etcd. */
  readonly file?: string;
  /** An archive of continuous backup, and the point in it. Default: the latest. */
  readonly backupUrl?: string;
  readonly backupKeyFile?: string;
  readonly at?: string;
  readonly timeline?: number;
  /** A running cluster, which is only listed. */
  readonly kubeconfig?: string;
  readonly context?: string;
  /** How the API servers of a snapshot or an archive stored their objects. */
  readonly etcdPrefix?: string;
  readonly encryptionProviderConfig?: string;
  /** Copies the values of Secrets instead of replacing them. Default: false. */
  readonly keepSecrets?: boolean;
}

export interface Fork {
  /** The store's revision at the end of the start, for `keelson diff --since`. */
  readonly revision: number;
  /** The revision with the copied objects and nothing else, before the controllers adapted them to the fork. */
  readonly copyRevision: number;
  /** What the fork lacks or does not call, one sentence each. */
  readonly notes: readonly string[];
}

/** Starts a cluster that listens on free ports of 127.0.0.1, and resolves when it is ready. */
export function startCluster(options?: ClusterOptions): Promise<Cluster>;

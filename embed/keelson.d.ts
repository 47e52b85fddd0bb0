/// <reference lib="esnext.disposable" />

/** A whole control plane in this process: store members, API servers, controllers, a scheduler and simulated nodes. */
export interface Cluster extends AsyncDisposable, Disposable {
  /**
   * The path of a kubeconfig for the administrator: for KUBECONFIG, `kubectl --kubeconfig`, or `loadFromFile` of a
   * client library.
   */
  readonly kubeconfig: string;
  /** The first API server: `https://127.0.0.1:…`. */
  readonly url: string;
  /** The address in the kubeconfigs, which leads to any running API server. With one member it equals `url`. */
  readonly balancerUrl: string;
  /** Every API server. */
  readonly urls: readonly string[];
  /** Where each member serves the etcd v3 API: `http://127.0.0.1:…`. */
  readonly etcdEndpoints: readonly string[];
  /** The certificate of the CA that signed the servers' certificates, as PEM. */
  readonly ca: string;
  /** Writes a kubeconfig for another user, who authenticates with a client certificate, and returns its path. */
  kubeconfigOf(user: ClusterUser): Promise<string>;
  /**
   * Applies manifests on the server: YAML or JSON text, or objects. When it resolves, every running API server serves
   * the kinds that they define. Rejects with an `ApplyError` if the server rejects an object.
   */
  apply(manifests: string | object | readonly object[]): Promise<void>;
  /**
   * Puts the clock of the API servers and controllers forward, and resolves when what was to happen meanwhile has
   * happened, in its order: a CronJob's hour passes in about a second. Requests that wait longer than that, watches
   * among them, end as they would.
   */
  advance(milliseconds: number): Promise<void>;
  /** The current time of the API servers. */
  now(): Date;
  /**
   * Stops the store member with this number, from 0, and everything on it, as a machine that goes down: `start` brings
   * it back with what it had.
   */
  stopMember(index: number): Promise<void>;
  startMember(index: number): Promise<void>;
  /** Stops everything and removes what lies on the disk. More calls do nothing. `await using` calls it, too. */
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

export interface ClusterUser {
  readonly name: string;
  readonly groups?: readonly string[];
}

export interface ClusterOptions {
  /** Members of the store, each with an API server: 1, 3, 5 … Default: 1. */
  readonly members?: number;
  /** Simulated nodes, on which Pods go through their states and nothing runs. Default: 1; 0: none; at most 10,000. */
  readonly nodes?: number;
  /**
   * Files, or folders of `.yaml`, `.yml` and `.json` files with their sub-folders, that are applied before the call
   * resolves; Namespaces and CustomResourceDefinitions first. A `kustomization.yaml` stands for its `resources`.
   */
  readonly manifests?: string | readonly string[];
  /** Flags of `keelson apiserver`, without the dashes: `{ 'runtime-config': 'api/all=true' }`. */
  readonly flags?: Readonly<Record<string, string | number | boolean>>;
  /**
   * Repeats a run: time begins at the same moment and passes only with `advance`, and names, UIDs and whatever else
   * chance decides are the same for the same number from 0 to 4294967295. For one member in memory.
   */
  readonly seed?: number;
  /** Keeps the data in this directory, which a later call opens again. Default: everything is in memory. */
  readonly dataDir?: string;
  /** A file that the logs are appended to. Default: nothing is logged. */
  readonly logFile?: string;
}

/** Starts a cluster that listens on free ports of 127.0.0.1, and resolves when it is ready. */
export function startCluster(options?: ClusterOptions): Promise<Cluster>;

/// <reference lib="esnext.disposable" />

import type { Faults } from '../chaos/inject/types.d.ts';

export type * from '../chaos/inject/types.d.ts';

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
  /** The etcd v3 API URL of each member: `http://127.0.0.1:…`. */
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

export interface ClusterUser {
  readonly name: string;
  readonly groups?: readonly string[];
}

export interface ClusterOptions {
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
}

/** Starts a cluster that listens on free ports of 127.0.0.1, and resolves when it is ready. */
export function startCluster(options?: ClusterOptions): Promise<Cluster>;

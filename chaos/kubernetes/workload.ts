import type { Violations } from '../checkers/operation.ts';
import type { ClientTime } from './time.ts';
import type { Transport } from './transport.ts';

/** A cluster of real processes, as clients see it. Processes in the lists may be down at the moment. */
export interface ClusterUnderTest {
  /** Client URLs of the store's members. */
  readonly members: readonly string[];
  /** URLs of the API servers; empty when the run has none. */
  readonly apiservers: readonly string[];
  /**
   * A client's credentials for the API servers: the CA's certificate, and the key pair of a user with all permissions,
   * in PEM.
   */
  readonly credentials: { readonly ca: string; readonly cert: string; readonly key: string } | undefined;
  /** Defaults to real time. */
  readonly time?: ClientTime;
  /** Creates the transport to the API servers. Defaults to TLS with the credentials. */
  readonly connect?: () => Transport;
}

/** The calls of a workload so far; `unknown`: calls of unknown outcome. */
export interface WorkloadCount {
  readonly operations: number;
  readonly acknowledged: number;
  readonly unknown: number;
}

/** One kind of clients that works on a cluster while things go wrong. A new workload is one new file. */
export interface ClusterWorkload {
  readonly name: string;
  /** Runs until `until` aborts. Rejects only if the workload itself is broken; dead members are expected. */
  run(cluster: ClusterUnderTest, until: AbortSignal): Promise<void>;
  /** Returns the violations. Called after the cluster has healed and `run` has settled. */
  check(cluster: ClusterUnderTest): Promise<Violations>;
  count(): WorkloadCount;
}

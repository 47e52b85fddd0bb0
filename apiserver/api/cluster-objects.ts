import type { Reader } from '../dependency.ts';
import type { EndpointSlice } from './discovery/endpoint-slice.ts';

/**
 * Built-in objects as plugins see them: frozen, of the type that the caller names. With a `reader`, its request is stored
 * only while the result holds. A list can have one only if its kind has markers (`../registry/markers.ts`).
 */
export interface ClusterObjects {
  /** Finds an object in the watch cache, falling back to the store. */
  find<T>(kind: BuiltInKind, namespace: string, name: string, reader?: Reader<T>): Promise<T | undefined>;
  /** Lists the objects of one namespace or of all, from the watch cache once it is filled. */
  list<T>(kind: BuiltInKind, namespace?: string, reader?: Reader<T>): Promise<readonly T[]>;
  /** Set if this server simulates nodes. Without it, every object is real. */
  readonly simulation?: Simulation | undefined;
  /** Called when a call to an endpoint of a Service has failed. */
  readonly onCallFailure?: (service: ServicePort) => void;
}

/** The part of the cluster that this server simulates. It follows from the server's settings. */
export interface Simulation {
  /**
   * Set in a copy of another cluster, with the copy's own CA. The server then connects to nothing but the local programs
   * that its user routes to, whatever the objects say.
   */
  readonly fork?: { readonly caPem: string } | undefined;
  /** The address to publish for an API server whose machine has none but loopback. */
  readonly apiServerAddress: string;
  readonly hasNode: (name: string | undefined) => boolean;
  /** Reports whether the cluster has no real node. */
  hasAllNodes(objects: ClusterObjects): Promise<boolean>;
  /** Reports whether a host is a simulated address, on which no server listens. */
  hasHost(host: string, objects: ClusterObjects): Promise<boolean>;
  /** Reports whether only simulated Pods can be behind a Service, so that its webhook or API is skipped. */
  hasService(service: ServiceName, objects: ClusterObjects): Promise<boolean>;
}

/** The port of a Service at which a webhook or an aggregated API is called. */
export interface ServicePort {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

/** `pods`, `storageclasses.storage.k8s.io`: the plural and the group of a kind that is served as v1. */
export type BuiltInKind = string;

export interface ServiceName {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** Returns the EndpointSlices of a Service. */
export async function slicesOf(
  { namespace = '', name }: ServiceName,
  objects: ClusterObjects,
): Promise<readonly EndpointSlice[]> {
  const all = await objects.list<EndpointSlice>('endpointslices.discovery.k8s.io', namespace);
  return all.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name);
}

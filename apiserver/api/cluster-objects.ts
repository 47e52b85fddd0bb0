import type { EndpointSlice } from './discovery/endpoint-slice.ts';

/** Built-in objects as plugins see them: frozen, of the type that the caller names. */
export interface ClusterObjects {
  /** Finds an object in the watch cache, falling back to the store. */
  find<T>(kind: BuiltInKind, namespace: string, name: string): Promise<T | undefined>;
  /** Lists the objects of one namespace or of all, from the watch cache once it is filled. */
  list<T>(kind: BuiltInKind, namespace?: string): Promise<readonly T[]>;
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

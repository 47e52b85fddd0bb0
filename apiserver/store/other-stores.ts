import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { GroupResource } from '../errors.ts';
import type { ObjectStore } from './object-store.ts';

/** A store that holds some resources in place of the main one (--etcd-servers-overrides). It has its own revisions. */
export interface OtherStore {
  /** Owned by the caller. */
  readonly kv: KvClient;
  /** Resources that share their keys, as the two kinds of Events do, must be listed together. */
  readonly resources: readonly GroupResource[];
}

/** Returns the store of a resource, or undefined if that is the main one. */
export type OtherStoreOf = (resource: { readonly group: string; readonly plural: string }) => ObjectStore | undefined;

/** Calls `open` once for each store. */
export function openOtherStores(stores: readonly OtherStore[], open: (kv: KvClient) => ObjectStore): OtherStoreOf {
  if (stores.length === 0) return () => undefined;
  const opened = new Map<string, ObjectStore>();
  for (const { kv, resources } of stores) {
    const store = open(kv);
    for (const { group, resource } of resources) opened.set(`${group}/${resource}`, store);
  }
  return ({ group, plural }) => opened.get(`${group}/${plural}`);
}

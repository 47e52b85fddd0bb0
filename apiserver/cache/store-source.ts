import { prefixEnd } from '../../base/bytes.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { WatchCreateRequest } from '../../proto/gen/etcd.ts';
import { objectPath, toKey } from '../store/keys.ts';
import type { Unreadable } from '../store/unreadable.ts';
import type { Entry } from './entry.ts';
import type { Summary } from './summary.ts';

export interface Place {
  readonly namespace: string;
  readonly name: string;
}

/** The keys of a resource, and how its values are read. */
export interface StoreSource {
  readonly kv: KvClient;
  /** Byte string of the key prefix, with a slash at the end. */
  readonly prefix: string;
  readonly placeOf: (path: string) => Place;
  /** Converts stored bytes to served bytes. Errors: UnreadableValue; TransformError if they cannot be decrypted. */
  readonly toServed: (value: Buffer, revision: number, key: string) => Buffer;
  /** Returns the entry of a value that this server has just written, which needs no checks. */
  readonly ownEntry?: (key: string, place: Place, value: Buffer, revision: number) => Entry | undefined;
}

/** A key of the resource whose value cannot be decoded. */
export interface UnreadableEntry extends Unreadable, Place {
  readonly resourceVersion: number;
}

/** One change of one key. */
export interface Change {
  readonly place: Place;
  /** The new entry, or undefined if the key was deleted. */
  readonly entry: Entry | Summary | UnreadableEntry | undefined;
  readonly revision: number;
}

export const placeOfKey = (source: StoreSource, key: string): Place => source.placeOf(key.slice(source.prefix.length));

export const keyOfPlace = (source: StoreSource, { namespace, name }: Place): string =>
  source.prefix + toKey(objectPath(namespace, name));

export const isUnreadable = (entry: Entry | Summary | UnreadableEntry): entry is UnreadableEntry => 'reason' in entry;

export const watchOf = (prefix: string, startRevision: number, prevKv: boolean): WatchCreateRequest => ({
  key: prefix,
  rangeEnd: prefixEnd(prefix),
  startRevision,
  progressNotify: true,
  filters: [],
  prevKv,
  watchId: 0,
  fragment: false,
});

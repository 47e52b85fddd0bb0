import type { DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendStore, KeyOrder } from '../backend/backend.ts';
import { checkedStore } from '../backend/checked.ts';
import { packedStore } from '../backend/packed.ts';

/**
 * The on-disk forms of a backend, oldest first. Each adds to the previous one:
 * - `plain`: unmodified rows
 * - `checked`: a checksum after each value (storage/backend/checked.ts)
 * - `ordered`: revisions sort before the other keyspaces
 * - `packed`: revisions are stored in packs (storage/backend/packed.ts)
 * - `apart`: revisions have their own column family
 */
export type BackendForm = 'plain' | 'checked' | 'ordered' | 'packed' | 'apart';

export const FORMS: readonly BackendForm[] = ['plain', 'checked', 'ordered', 'packed', 'apart'];

const ORDERS: Readonly<Record<BackendForm, KeyOrder>> = {
  plain: 'mixed',
  checked: 'mixed',
  ordered: 'revisionsFirst',
  packed: 'revisionsFirst',
  apart: 'revisionsApart',
};

/** A store whose backends all have one form. */
export interface FormedStore {
  readonly form: BackendForm;
  open(path: string): Promise<Backend>;
  remove(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
}

export function formedStore(store: BackendStore, form: BackendForm, onDamage: (error: DiskError) => void): FormedStore {
  const rows = rowsOf(store, form, onDamage);
  return {
    form,
    open: (path) => rows.open(path, ORDERS[form]),
    remove: (path) => store.remove(path),
    rename: (from, to) => store.rename(from, to),
  };
}

function rowsOf(store: BackendStore, form: BackendForm, onDamage: (error: DiskError) => void): BackendStore {
  if (form === 'plain') return store;
  return form === 'packed' || form === 'apart' ? packedStore(store, onDamage) : checkedStore(store, onDamage);
}

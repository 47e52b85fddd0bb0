import type { BackendRange, KeyOrder, Keyspace } from './backend.ts';

/** The id of each keyspace outside a database, in snapshots and checksums. Never change or reuse one. */
export const PREFIX_OF: Readonly<Record<Keyspace, number>> = {
  alarm: 0x61, // 'a'
  lease: 0x6c, // 'l'
  meta: 0x6d, // 'm'
  member: 0x6e, // 'n'
  revision: 0x72, // 'r'
  auth: 0x75, // 'u'
};

/** Every keyspace, in the order of the prefixes. */
export const KEYSPACES = (Object.keys(PREFIX_OF) as Keyspace[]).sort((a, b) => PREFIX_OF[a] - PREFIX_OF[b]);

/** Returns the keyspace with this prefix, or undefined if there is none. */
export function keyspaceOf(prefix: number): Keyspace | undefined {
  return KEYSPACES.find((space) => PREFIX_OF[space] === prefix);
}

const REVISIONS = 0x52; // 'R'

/** The first byte of each keyspace's keys on disk, by key order. */
const FIRST_BYTES: Readonly<Record<KeyOrder, Readonly<Record<Keyspace, number>>>> = {
  mixed: PREFIX_OF,
  revisionsFirst: { ...PREFIX_OF, revision: REVISIONS }, // sorts before all other keyspaces
  revisionsApart: { ...PREFIX_OF, revision: REVISIONS },
};

/**
 * For each order, a key range that has rows in the revisions' column family only if the database uses another order.
 */
export const STRANGE: Readonly<Record<KeyOrder, readonly [Buffer, Buffer]>> = {
  mixed: [Buffer.of(REVISIONS), Buffer.of(REVISIONS + 1)],
  revisionsFirst: [Buffer.of(PREFIX_OF.revision), Buffer.of(PREFIX_OF.revision + 1)],
  revisionsApart: [Buffer.of(REVISIONS + 1), Buffer.of(0xff, 0xff)],
};

/** Converts keyspace keys to the prefixed keys that the database stores. */
export class DatabaseKeys {
  readonly #firstBytes: Readonly<Record<Keyspace, number>>;

  constructor(order: KeyOrder) {
    this.#firstBytes = FIRST_BYTES[order];
  }

  /** Returns the prefixed key, reusing `scratch` if it has exactly the right size. */
  of(space: Keyspace, key: Uint8Array, scratch?: Buffer): Buffer {
    const sizeBytes = 1 + key.length;
    const buffer = scratch?.length === sizeBytes ? scratch : Buffer.allocUnsafe(sizeBytes);
    buffer[0] = this.#firstBytes[space];
    buffer.set(key, 1);
    return buffer;
  }

  /** Returns the prefixed start and end of a range. */
  range(space: Keyspace, { from, to }: BackendRange): readonly [Buffer, Buffer] {
    return [this.of(space, from ?? NOTHING), to === undefined ? this.endOf(space) : this.of(space, to)];
  }

  /** Returns the first key after a keyspace. */
  endOf(space: Keyspace): Buffer {
    return Buffer.of(this.#firstBytes[space] + 1);
  }
}

const NOTHING = new Uint8Array(0);

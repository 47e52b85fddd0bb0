import { allocateBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { encodeRaftAppend, encodeRaftMessage, encodeRaftSnapshotChunk, writeRaftEntry } from '../../proto/gen/peer.ts';
import { encodeBulk, varintSize, type Writer } from '../../proto/writer.ts';
import type { Entry, Message } from '../../raft/types.ts';
import { entryToWire } from './message-codec.ts';

type Append = Extract<Message, { type: 'append' }>;
type Chunk = Extract<Message, { type: 'snapshot-chunk' }>;

/** Tags in proto/peer.proto of fields that are messages: PeerFrame.raft, RaftMessage.append, RaftAppend.entries. */
const RAFT_TAG = (2 << 3) | 2;
const APPEND_TAG = (8 << 3) | 2;
const ENTRY_TAG = (3 << 3) | 2;
/** RaftMessage.snapshot_chunk, RaftSnapshotChunk.data and RaftSnapshotChunk.compressed. */
const CHUNK_TAG = (12 << 3) | 2;
const DATA_TAG = (3 << 3) | 2;
const COMPRESSED_TAG = (5 << 3) | 2;
/** Maximum encoded size of an entry, excluding its data. */
const ENTRY_FIELDS_BYTES = 32;

/**
 * Encodes appends as frames. A leader sends the same entries to every up-to-date follower, so they are encoded once and
 * shared, with a separate header per follower.
 */
export class AppendEncoder {
  #entries: readonly Entry[] = [];
  #encoded: Uint8Array = EMPTY_BYTES;

  /** Returns the parts of the encoded PeerFrame. */
  encode(message: Append): readonly Uint8Array[] {
    const { prevIndex, prevTerm, commit, quiet } = message;
    const entries = this.#encode(message.entries);
    const own = encodeRaftAppend({ prevIndex, prevTerm, commit, quiet, entries: [] });
    const head = headOf(message, APPEND_TAG, own, entries.length);
    return entries.length === 0 ? [head] : [head, entries];
  }

  /** Releases the cached encoding. */
  forget(): void {
    this.#entries = [];
    this.#encoded = EMPTY_BYTES;
  }

  #encode(entries: readonly Entry[]): Uint8Array {
    if (entries.length === 0) return EMPTY_BYTES;
    const known = this.#entries;
    if (known.length !== entries.length || known.some((entry, i) => entry !== entries[i])) {
      this.#entries = entries;
      this.#encoded = encodeBulk(entries, writeEntries, sizeAtMost(entries));
    }
    return this.#encoded;
  }
}

/** Returns the parts of an encoded PeerFrame with a snapshot's chunk, whose bytes are not copied. */
export function encodeChunk(message: Chunk, peer: { readonly takesCompressed: boolean }): readonly Uint8Array[] {
  const { meta, offset, done } = message;
  const compressed = peer.takesCompressed ? message.compressed : undefined;
  const bytes = compressed ?? message.data;
  const fields = encodeRaftSnapshotChunk({ meta, offset, done, data: EMPTY_BYTES, compressed: EMPTY_BYTES });
  const own = allocateBytes(fields.length + 1 + varintSize(bytes.length));
  own.set(fields);
  writeTag(own, fields.length, compressed === undefined ? DATA_TAG : COMPRESSED_TAG, bytes.length);
  return [headOf(message, CHUNK_TAG, own, bytes.length), bytes];
}

/** Returns the start of a frame whose body has the tag `tag`, begins with `own`, and continues for `restBytes`. */
function headOf({ from, to, term }: Message, tag: number, own: Uint8Array, restBytes: number): Uint8Array {
  const address = encodeRaftMessage({ from, to, term, body: undefined });
  const bodyBytes = own.length + restBytes;
  const raftBytes = address.length + 1 + varintSize(bodyBytes) + bodyBytes;
  const head = allocateBytes(1 + varintSize(raftBytes) + raftBytes - restBytes);
  const at = writeTag(head, 0, RAFT_TAG, raftBytes);
  head.set(address, at);
  head.set(own, writeTag(head, at + address.length, tag, bodyBytes));
  return head;
}

function writeEntries(writer: Writer, entries: readonly Entry[]): void {
  for (const entry of entries) {
    const start = writer.open(ENTRY_TAG);
    writeRaftEntry(writer, entryToWire(entry));
    writer.close(start);
  }
}

function sizeAtMost(entries: readonly Entry[]): number {
  let sizeBytes = 0;
  for (const { data } of entries) sizeBytes += data.length + ENTRY_FIELDS_BYTES;
  return sizeBytes;
}

/** Writes a one-byte tag and a length, and returns the end offset. */
function writeTag(target: Uint8Array, at: number, tag: number, length: number): number {
  let end = at;
  target[end++] = tag;
  let left = length;
  for (; left > 0x7f; left >>>= 7) target[end++] = (left & 0x7f) | 0x80;
  target[end++] = left;
  return end;
}

import { writeUint32 } from '../../base/little-endian.ts';
import { PAGE_SIZES } from './limits.ts';

/**
 * The bbolt file format, version 2. Integers are little endian, as on every machine that etcd runs on.
 *
 *   page     id 8 | flags 2 | count 2 | overflow 4 | elements | their bytes     overflow: number of extra pages
 *   leaf     element: flags 4 | position 4 | key size 4 | value size 4          position: relative to the element
 *   branch   element: position 4 | key size 4 | child page 8                    key: <= the child's first key
 *   bucket   a leaf's value: root page 8 | sequence 8                           root 0: an inline leaf page follows
 *   meta     pages 0 and 1: magic 4 | version 4 | page size 4 | flags 4 | root 8 | sequence 8 | freelist 8 |
 *            pages 8 | txid 8 | FNV-1a 8
 *
 * Source: bbolt internal/common/{page,meta,inode}.go.
 */
export const PAGE_HEADER_BYTES = 16;
export const ELEMENT_BYTES = 16;
export const BUCKET_HEADER_BYTES = 16;
export const META_BYTES = 64;

/** The page size of the files that Keelson writes. */
export const PAGE_BYTES = 4096;

export const PageFlag = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;

/** The flag of a leaf element whose value is a bucket. */
export const BUCKET_FLAG = 0x01;

/** The freelist page id of a file without a freelist. A writer then computes the free pages itself. */
const NO_FREELIST = 0xffff_ffff_ffff_ffffn;

const MAGIC = 0xed0cdaed;
const VERSION = 2;

export interface Meta {
  readonly pageBytes: number;
  /** The root page of the bucket tree. */
  readonly root: number;
  /** Undefined if the file has no freelist. */
  readonly freelist: number | undefined;
  /** The number of pages, used or free. Anything after them in the file is ignored. */
  readonly pages: number;
  readonly txid: bigint;
}

/** Encodes a meta page of PAGE_BYTES. */
export function encodeMetaPage(id: 0 | 1, meta: Omit<Meta, 'freelist' | 'pageBytes'>): Buffer {
  const page = Buffer.alloc(PAGE_BYTES);
  writePageHeader(page, { id, flags: PageFlag.meta, count: 0, overflow: 0 });
  const at = PAGE_HEADER_BYTES;
  page.writeUInt32LE(MAGIC, at);
  page.writeUInt32LE(VERSION, at + 4);
  page.writeUInt32LE(PAGE_BYTES, at + 8);
  page.writeBigUInt64LE(BigInt(meta.root), at + 16);
  page.writeBigUInt64LE(NO_FREELIST, at + 32);
  page.writeBigUInt64LE(BigInt(meta.pages), at + 40);
  page.writeBigUInt64LE(meta.txid, at + 48);
  page.writeBigUInt64LE(fnv1a64(page.subarray(at, at + 56)), at + 56);
  return page;
}

/** Decodes the meta page at `offset`, or returns a string that describes why it is invalid. */
export function decodeMeta(bytes: Buffer, offset: number): Meta | string {
  const at = offset + PAGE_HEADER_BYTES;
  if (bytes.length < at + META_BYTES) return 'the file is too short';
  if (bytes.readUInt32LE(at) !== MAGIC) return 'no magic number';
  const version = bytes.readUInt32LE(at + 4);
  if (version !== VERSION) return `format version ${version}, only ${VERSION} is known`;
  if (bytes.readBigUInt64LE(at + 56) !== fnv1a64(bytes.subarray(at, at + 56))) return 'wrong checksum';
  const pageBytes = bytes.readUInt32LE(at + 8);
  if (!isPageSize(pageBytes)) return `a page size of ${pageBytes} bytes`;
  const freelist = bytes.readBigUInt64LE(at + 32);
  return {
    pageBytes,
    root: safeNumber(bytes, at + 16),
    freelist: freelist === NO_FREELIST ? undefined : safeNumber(bytes, at + 32),
    pages: safeNumber(bytes, at + 40),
    txid: bytes.readBigUInt64LE(at + 48),
  };
}

export interface PageHeader {
  readonly id: number;
  readonly flags: number;
  readonly count: number;
  readonly overflow: number;
}

/** Writes a page's header at `at`, and returns the offset after it. */
export function writePageHeader(target: Uint8Array, { id, flags, count, overflow }: PageHeader, at = 0): number {
  writePageId(target, at, id);
  writeUint32(target, at + 8, flags | (count << 16));
  return writeUint32(target, at + 12, overflow);
}

/** Writes a page number, which has 64 bits. */
export function writePageId(target: Uint8Array, at: number, id: number): void {
  writeUint32(target, at, id);
  writeUint32(target, at + 4, Math.floor(id / 2 ** 32));
}

export function readPageHeader(bytes: Buffer, at = 0): PageHeader {
  return {
    id: safeNumber(bytes, at),
    flags: bytes.readUInt16LE(at + 8),
    count: bytes.readUInt16LE(at + 10),
    overflow: bytes.readUInt32LE(at + 12),
  };
}

/** Reads a 64-bit number. Returns Infinity if it is not a safe integer, which every valid page number is. */
export function safeNumber(bytes: Buffer, offset: number): number {
  const value = bytes.readUInt32LE(offset) + bytes.readUInt32LE(offset + 4) * 2 ** 32;
  return value <= Number.MAX_SAFE_INTEGER ? value : Number.POSITIVE_INFINITY;
}

function isPageSize(size: number): boolean {
  return size >= PAGE_SIZES.least && size <= PAGE_SIZES.most && Number.isInteger(Math.log2(size));
}

/** FNV-1a, 64 bits. */
function fnv1a64(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

import { assert } from '../../base/assert.ts';
import { writeUint32 } from '../../base/little-endian.ts';
import {
  BUCKET_FLAG,
  BUCKET_HEADER_BYTES,
  ELEMENT_BYTES,
  encodeMetaPage,
  PAGE_BYTES,
  PAGE_HEADER_BYTES,
  PageFlag,
  type PageHeader,
  writePageHeader,
  writePageId,
} from './bolt-format.ts';
import { type PageElement, type PageSink, TreePacker } from './tree-packer.ts';

export interface BoltRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A bucket to write. `rows` is called twice and must yield the same rows, with non-empty, strictly ascending keys. */
export interface BoltBucket {
  readonly name: Uint8Array;
  rows(): AsyncIterable<readonly BoltRow[]>;
}

/** The layout of a file, computed before it is written. */
export interface BoltPlan {
  readonly sizeBytes: number;
  /** The root page of the bucket tree. */
  readonly root: number;
}

/** The transaction id of a written file. Its other meta page has the previous id. */
const TXID = 2n;
/** Pages 0 and 1 are meta pages. */
const FIRST_PAGE = 2;

/**
 * Computes the layout without writing, because the meta pages come first and record the page count. The buckets must be
 * sorted by name.
 */
export async function planBoltFile(buckets: readonly BoltBucket[]): Promise<BoltPlan> {
  const counter = new PageCounter();
  const packing = new BucketPacking(counter);
  for await (const step of packing.all(buckets)) void step;
  return { root: packing.root, sizeBytes: counter.pages * PAGE_BYTES };
}

/** Yields the file in whole pages, holding one batch of rows and one page per level. The rows must match the plan. */
export async function* writeBoltFile(buckets: readonly BoltBucket[], plan: BoltPlan): AsyncGenerator<Buffer, void> {
  const meta = { root: plan.root, pages: plan.sizeBytes / PAGE_BYTES };
  yield encodeMetaPage(0, { ...meta, txid: TXID });
  yield encodeMetaPage(1, { ...meta, txid: TXID - 1n });
  const builder = new PageBuilder();
  const packing = new BucketPacking(builder);
  for await (const step of packing.all(buckets)) {
    void step;
    const pages = builder.take();
    if (pages.length > 0) yield pages;
  }
  assert(
    packing.root === plan.root && builder.pages === meta.pages,
    'the rows are the same as when the file was planned',
  );
}

/** Packs one tree per bucket, followed by the bucket tree. */
class BucketPacking {
  readonly #sink: PageSink;
  /** The root page of the bucket tree, set when packing is complete. */
  root = 0;

  constructor(sink: PageSink) {
    this.#sink = sink;
  }

  /** Packs all buckets, yielding after every batch so that the caller can take the finished pages. */
  async *all(buckets: readonly BoltBucket[]): AsyncGenerator<'packed', void> {
    const top = new TreePacker(this.#sink);
    for (const bucket of buckets) {
      const tree = new TreePacker(this.#sink);
      for await (const batch of bucket.rows()) {
        for (const { key, value } of batch) tree.add(key, value);
        yield 'packed';
      }
      const root = tree.finish();
      top.add(bucket.name, root === undefined ? emptyBucket() : bucketAt(root), BUCKET_FLAG);
    }
    const root = top.finish();
    assert(root !== undefined, 'a file has buckets');
    this.root = root;
    yield 'packed';
  }
}

function bucketAt(root: number): Buffer {
  const value = Buffer.alloc(BUCKET_HEADER_BYTES);
  writePageId(value, 0, root);
  return value;
}

/** Returns an empty bucket, which has an inline empty leaf instead of a page. */
function emptyBucket(): Buffer {
  const value = Buffer.alloc(BUCKET_HEADER_BYTES + PAGE_HEADER_BYTES);
  writePageHeader(value.subarray(BUCKET_HEADER_BYTES), { id: 0, flags: PageFlag.leaf, count: 0, overflow: 0 });
  return value;
}

class PageCounter implements PageSink {
  pages = FIRST_PAGE;

  page(_flags: number, _elements: readonly PageElement[], sizeBytes: number): number {
    const id = this.pages;
    this.pages += Math.ceil(sizeBytes / PAGE_BYTES);
    return id;
  }
}

interface Page {
  readonly header: PageHeader;
  readonly elements: readonly PageElement[];
}

class PageBuilder extends PageCounter {
  #waiting: Page[] = [];

  override page(flags: number, elements: readonly PageElement[], sizeBytes: number): number {
    const id = super.page(flags, elements, sizeBytes);
    this.#waiting.push({ header: { id, flags, count: elements.length, overflow: this.pages - id - 1 }, elements });
    return id;
  }

  /** Returns the pages since the last call, in one buffer. */
  take(): Buffer {
    const first = this.#waiting[0]?.header.id ?? this.pages;
    const bytes = Buffer.alloc((this.pages - first) * PAGE_BYTES);
    for (const page of this.#waiting) writePage(bytes, (page.header.id - first) * PAGE_BYTES, page);
    this.#waiting = [];
    return bytes;
  }
}

function writePage(bytes: Uint8Array, start: number, { header, elements }: Page): void {
  let slot = writePageHeader(bytes, header, start);
  let at = slot + ELEMENT_BYTES * elements.length;
  for (const element of elements) {
    at = writeElement(bytes, slot, at, element);
    slot += ELEMENT_BYTES;
  }
}

/** Writes an element's header at `header` and its bytes at `at`. Returns the offset for the next element's bytes. */
function writeElement(bytes: Uint8Array, header: number, at: number, element: PageElement): number {
  const { key } = element;
  bytes.set(key, at);
  if ('child' in element) {
    writeUint32(bytes, header, at - header);
    writeUint32(bytes, header + 4, key.length);
    writePageId(bytes, header + 8, element.child);
    return at + key.length;
  }
  writeUint32(bytes, header, element.flags);
  writeUint32(bytes, header + 4, at - header);
  writeUint32(bytes, header + 8, key.length);
  writeUint32(bytes, header + 12, element.value.length);
  bytes.set(element.value, at + key.length);
  return at + key.length + element.value.length;
}

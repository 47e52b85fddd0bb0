import type { DiskFile } from '../../io/interfaces.ts';
import { decodeMeta, type Meta, type PageHeader, readPageHeader } from './bolt-format.ts';
import { EtcdFileError } from './etcd-file-error.ts';
import { ETCD_FILE_LIMITS, PAGE_SIZES } from './limits.ts';

const { blockBytes, cachedBlocks, maxBlocksAtOnce, maxPageBytes } = ETCD_FILE_LIMITS;

/** A page with its overflow. Its header has been validated, but its elements have not. */
export interface Page {
  readonly header: PageHeader;
  readonly bytes: Buffer;
}

/** Reads the pages of a file on demand, and caches a few blocks. */
export class BoltPages {
  readonly meta: Meta;
  readonly #file: DiskFile;
  /** Cached blocks, in the order in which they were read. Each extends to the end of its read. */
  readonly #blocks = new Map<number, Buffer>();
  #blocksAtOnce = 1;

  private constructor(file: DiskFile, meta: Meta) {
    this.#file = file;
    this.meta = meta;
  }

  /**
   * Reads the meta pages and uses the newest valid one. `sizeBytes` is the size of the database within the file.
   * Errors: EtcdFileError CORRUPT; DiskError.
   */
  static async open(file: DiskFile, sizeBytes: number): Promise<BoltPages> {
    const meta = await metaOf(file, sizeBytes);
    const has = Math.floor(sizeBytes / meta.pageBytes);
    if (meta.pages > has) throw corrupt(`the file is cut short: it has ${has} of ${meta.pages} pages`);
    return new BoltPages(file, meta);
  }

  /** Reads page `id` and its overflow pages. Errors: EtcdFileError CORRUPT; DiskError. */
  async read(id: number): Promise<Page> {
    const { pageBytes, pages } = this.meta;
    if (id < 2 || id >= pages) throw corrupt(`something refers to page ${id}, the pages are 2 to ${pages - 1}`);
    const number = Math.floor((id * pageBytes) / blockBytes);
    const block = this.#blocks.get(number) ?? (await this.#load(number));
    const at = id * pageBytes - number * blockBytes;
    if (block.length < at + pageBytes) throw corrupt('the file ends within it', id);
    const header = readPageHeader(block, at);
    if (header.id !== id) throw corrupt(`it says that it is page ${header.id}`, id);
    const length = (header.overflow + 1) * pageBytes;
    if (id + header.overflow >= pages || length > maxPageBytes)
      throw corrupt(`it says that it is ${length} bytes long`, id);
    if (at + length <= block.length) return { header, bytes: block.subarray(at, at + length) };
    return { header, bytes: asBuffer(await this.#file.read(id * pageBytes, length)) };
  }

  /** Reads a block. While the misses follow the order of the file, each reads twice as many blocks. */
  async #load(number: number): Promise<Buffer> {
    this.#blocksAtOnce = this.#blocks.has(number - 1) ? Math.min(2 * this.#blocksAtOnce, maxBlocksAtOnce) : 1;
    const memory = Buffer.allocUnsafe(this.#blocksAtOnce * blockBytes);
    const bytes = memory.subarray(0, await this.#file.readInto(number * blockBytes, memory));
    for (let at = 0; at < bytes.length; at += blockBytes)
      this.#blocks.set(number + at / blockBytes, bytes.subarray(at));
    for (const oldest of this.#blocks.keys()) {
      if (this.#blocks.size <= cachedBlocks) break;
      this.#blocks.delete(oldest);
    }
    return bytes;
  }
}

/** Returns the newest valid meta. If the first page is damaged, tries every page size to locate the second. */
async function metaOf(file: DiskFile, sizeBytes: number): Promise<Meta> {
  const head = asBuffer(await file.read(0, Math.min(sizeBytes, 2 * PAGE_SIZES.most)));
  const first = decodeMeta(head, 0);
  const seconds: (Meta | string)[] = [];
  for (let pageBytes: number = PAGE_SIZES.least; pageBytes <= PAGE_SIZES.most; pageBytes *= 2) {
    if (typeof first !== 'string' && first.pageBytes !== pageBytes) continue;
    const second = decodeMeta(head, pageBytes);
    if (typeof second === 'string' || second.pageBytes === pageBytes) seconds.push(second);
  }
  const sound = [first, ...seconds].filter((meta) => typeof meta !== 'string');
  const newest = sound.reduce<Meta | undefined>(
    (best, meta) => (best === undefined || meta.txid > best.txid ? meta : best),
    undefined,
  );
  if (newest === undefined) throw corrupt(`this is not an etcd snapshot or database (${String(first)})`);
  return newest;
}

export function corrupt(detail: string, page?: number): EtcdFileError {
  return new EtcdFileError('CORRUPT', detail, page);
}

function asBuffer(bytes: Uint8Array): Buffer {
  return bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

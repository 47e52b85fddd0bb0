import type { DiskFile } from '../../io/interfaces.ts';
import { decodeMeta, type Meta, type PageHeader, readPageHeader } from './bolt-format.ts';
import { EtcdFileError } from './etcd-file-error.ts';
import { ETCD_FILE_LIMITS, PAGE_SIZES } from './limits.ts';

const { blockBytes, cachedBlocks, maxPageBytes } = ETCD_FILE_LIMITS;

/** A page with its overflow. Its header has been validated, but its elements have not. */
export interface Page {
  readonly header: PageHeader;
  readonly bytes: Buffer;
}

/** Reads the pages of a file on demand, and caches a few blocks. */
export class BoltPages {
  readonly meta: Meta;
  readonly #file: DiskFile;
  /** Cached blocks, in the order in which they were read. */
  readonly #blocks = new Map<number, Buffer>();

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
    const first = await this.#one(id);
    const header = readPageHeader(first);
    if (header.id !== id) throw corrupt(`it says that it is page ${header.id}`, id);
    if (header.overflow === 0) return { header, bytes: first };
    const length = (header.overflow + 1) * pageBytes;
    if (id + header.overflow >= pages || length > maxPageBytes)
      throw corrupt(`it says that it is ${length} bytes long`, id);
    return { header, bytes: asBuffer(await this.#file.read(id * pageBytes, length)) };
  }

  async #one(id: number): Promise<Buffer> {
    const { pageBytes } = this.meta;
    const offset = id * pageBytes;
    const number = Math.floor(offset / blockBytes);
    const block = this.#blocks.get(number) ?? (await this.#load(number));
    const at = offset - number * blockBytes;
    if (block.length < at + pageBytes) throw corrupt('the file ends within it', id);
    return block.subarray(at, at + pageBytes);
  }

  async #load(number: number): Promise<Buffer> {
    const block = asBuffer(await this.#file.read(number * blockBytes, blockBytes));
    const [oldest] = this.#blocks.keys();
    if (oldest !== undefined && this.#blocks.size >= cachedBlocks) this.#blocks.delete(oldest);
    this.#blocks.set(number, block);
    return block;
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

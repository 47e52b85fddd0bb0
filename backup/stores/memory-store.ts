import { ArchiveError } from '../archive-error.ts';
import type { ByteRange, ObjectStore, Pieces, StoredObject } from '../object-store.ts';

/** Objects in memory, for tests and the simulator. */
export class MemoryStore implements ObjectStore {
  readonly objects = new Map<string, Buffer>();

  async put(name: string, content: Pieces): Promise<void> {
    const pieces: Uint8Array[] = [];
    for await (const piece of content) pieces.push(piece);
    if (!this.objects.has(name)) this.objects.set(name, Buffer.concat(pieces));
  }

  async *get(name: string, range?: ByteRange): AsyncGenerator<Uint8Array, void> {
    const content = this.objects.get(name);
    if (content === undefined) throw new ArchiveError('MISSING', `${name} is missing`);
    yield content.subarray(range?.start, range?.end);
  }

  async list(prefix: string, after = '', limit?: number): Promise<readonly StoredObject[]> {
    const names = [...this.objects.keys()].filter((name) => name.startsWith(prefix) && name > after).sort();
    return names.slice(0, limit).map((name) => ({ name, sizeBytes: this.objects.get(name)?.length ?? 0 }));
  }

  async remove(name: string): Promise<void> {
    this.objects.delete(name);
  }

  close(): void {
    // The objects stay readable for the other members and the test.
  }
}

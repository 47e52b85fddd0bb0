import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Edit, Mutation } from './mutation.ts';

/** The large folders of the compiled tree that the simulator does not need. */
const OMITTED = ['test', 'bench'];

/** The compiled tree again, elsewhere, where files can be changed. */
export class MutableTree {
  readonly #root = mkdtempSync(join(tmpdir(), 'keelson-mutations-'));

  constructor(compiled: string) {
    // Other programs write their code caches meanwhile.
    const options = { recursive: true, filter: (path: string) => path !== join(compiled, 'bundle', 'caches') };
    for (const module of readdirSync(compiled))
      if (!OMITTED.includes(module)) cpSync(join(compiled, module), join(this.#root, module), options);
    writeFileSync(join(this.#root, 'package.json'), '{"type":"module"}\n');
    symlinkSync(join(process.cwd(), 'node_modules'), join(this.#root, 'node_modules'));
  }

  /** The root of the unmodified tree, without planted bugs. */
  get root(): string {
    return this.#root;
  }

  /** Runs `work` with the bug planted. Throws when the mutation does not fit the code any more. */
  async with<T>(mutation: Mutation, work: (root: string) => Promise<T>): Promise<T> {
    const sources = new Map<string, string>();
    try {
      for (const edit of mutation.edits) {
        const path = join(this.#root, edit.file);
        const source = readFileSync(path, 'utf8');
        if (!sources.has(path)) sources.set(path, source);
        writeFileSync(path, edited(source, edit));
      }
      return await work(this.#root);
    } finally {
      for (const [path, source] of sources) writeFileSync(path, source);
    }
  }

  remove(): void {
    rmSync(this.#root, { recursive: true, force: true });
  }
}

/** Returns the source with the bug inserted, ignoring indentation. Throws unless the target occurs exactly once. */
export function edited(source: string, { file, find, replace }: Edit): string {
  const words = find.split(/\s+/).map((word) => word.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  const place = new RegExp(words.join('\\s+'), 'g');
  const count = source.match(place)?.length ?? 0;
  if (count !== 1) throw new Error(`a place is ${count} times in ${file}: ${find}`);
  return source.replace(place, () => replace);
}

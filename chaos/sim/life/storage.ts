import type { Prng } from '../../../base/prng.ts';
import type { Clock, Disk, FileReader } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { MemberIo } from '../../../member/member-io.ts';
import type { BackendStore } from '../../../storage/backend/backend.ts';
import { MemoryBackends } from '../../../storage/backend/memory.ts';
import { SimDisk } from '../disk.ts';
import type { Process } from './process.ts';

/** A machine's disk with the databases on it. */
export class Volume {
  readonly disk: SimDisk;
  readonly #backends = new MemoryBackends();
  /** The paths of the databases, which move and vanish with their directories. */
  readonly #paths = new Set<string>();
  readonly #prng: Prng;
  #awaited: { readonly paths: readonly string[]; resolve(): void } | undefined;

  constructor(clock: Clock, prng: Prng) {
    this.#prng = prng;
    this.disk = new SimDisk({ prng, pause: (operation) => (operation === 'sync' ? sleep(clock, 2) : undefined) });
  }

  readonly files: FileReader = {
    read: (path) => {
      const content = this.disk.contentOf(path);
      if (content !== undefined) return Buffer.from(content.buffer, content.byteOffset, content.length);
      throw Object.assign(new Error('ENOENT: no such file or directory'), { code: 'ENOENT' });
    },
    exists: (path) => this.disk.has(path),
  };

  /** Signatures differ in length between runs, so whole writes survive or not. Other profiles tear them. */
  cutPower(): void {
    this.disk.crash(this.#prng.pick(['none', 'all'] as const));
  }

  /** Resolves when a process next begins to replace one of these files. It replaces an earlier wait. */
  untilWriting(paths: readonly string[]): Promise<void> {
    return new Promise((resolve) => {
      this.#awaited = { paths, resolve };
    });
  }

  /** Returns one process's view. */
  mount(process: Process): Pick<MemberIo, 'disk' | 'backends'> {
    const [disk, backends] = [this.disk.mount(), this.#backends];
    const crash = (): void => backends.crash(this.#prng);
    return {
      disk: process.bind<Disk>({
        ...disk,
        open: async (...args) => process.bind(await disk.open(...args)),
        writeFileAtomically: (path, ...rest) => {
          if (this.#awaited?.paths.includes(path)) this.#awaited.resolve();
          return disk.writeFileAtomically(path, ...rest);
        },
        rename: (from, to) =>
          Promise.all([
            disk.rename(from, to),
            ...this.#under(from).map((path) => this.#move(path, to + path.slice(from.length))),
          ]).then(),
        removeTree: (path) => this.removeTree(path),
        lock: async (path) => {
          const { release } = await disk.lock(path);
          const cancel = process.onExit(release);
          return { release: () => release().then(cancel) };
        },
      }),
      backends: process.bind<BackendStore>({
        open: (path) => {
          this.#paths.add(path);
          process.onExit(crash);
          return backends.open(path);
        },
        remove: (path) => backends.remove(path),
        rename: (from, to) => this.#move(from, to),
      }),
    };
  }

  async removeTree(root: string): Promise<void> {
    await Promise.all([this.disk.removeTree(root), ...this.#under(root).map((path) => this.#backends.remove(path))]);
    this.disk.settleNames();
  }

  /** Copies a folder, and returns a function that durably replaces the folder `target` on a volume with the copy. */
  copy(root: string, target = root): (to: Volume) => Promise<void> {
    const [backends, paths] = [new MemoryBackends(), this.#under(root)];
    if (paths.length > 0) backends.copyFrom(this.#backends);
    const files = this.disk
      .files()
      .filter(({ path }) => path.startsWith(`${root}/`))
      .map(({ path }) => [target + path.slice(root.length), Uint8Array.from(this.files.read(path))] as const);
    return async (to) => {
      await to.removeTree(target);
      if (paths.length > 0) to.#backends.copyFrom(backends);
      for (const path of paths) to.#paths.add(path);
      for (const [path, content] of files) to.disk.place(path, content);
    };
  }

  #under(root: string): readonly string[] {
    return [...this.#paths].filter((path) => `${path}/`.startsWith(`${root}/`));
  }

  #move(from: string, to: string): Promise<void> {
    this.#paths.add(to);
    return this.#backends.rename(from, to);
  }
}

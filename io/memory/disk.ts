import { dirname } from 'node:path/posix';
import { type Disk, DiskError, type DiskFile } from '../interfaces.ts';

const NOTHING = new Uint8Array(0);

/** The bytes of a file. Reserved bytes that were never written cost no memory, and read as zeros. */
interface Content {
  bytes: Uint8Array;
  /** How many of `bytes` were written. */
  written: number;
  size: number;
}

/** Returns an in-memory disk whose contents last until the process exits. It uses POSIX paths. */
export function createMemoryDisk(): Disk {
  const files = new Map<string, Content>();
  const directories = new Set<string>(['/']);
  const locks = new Set<string>();

  const fileAt = (path: string): Content => {
    const content = files.get(path);
    if (content === undefined) throw new DiskError('NOT_FOUND', path, 'no such file');
    return content;
  };
  const assertDirectory = (path: string): void => {
    if (!directories.has(path)) throw new DiskError('NOT_FOUND', path, 'no such directory');
  };
  const put = (path: string, content: Content): Content => {
    assertDirectory(dirname(path));
    files.set(path, content);
    return content;
  };

  return {
    async makeDirectory(path) {
      for (let at = path; !directories.has(at); at = dirname(at)) directories.add(at);
    },
    async list(path) {
      assertDirectory(path);
      return [...files.keys(), ...directories]
        .filter((name) => name !== '/' && dirname(name) === path)
        .map((name) => name.slice(path === '/' ? 1 : path.length + 1))
        .sort();
    },
    exists: async (path) => files.has(path) || directories.has(path),
    async open(path, mode) {
      if (mode !== 'create') return openFile(path, fileAt(path));
      if (files.has(path)) throw new DiskError('EXISTS', path, 'the file exists');
      return openFile(path, put(path, { bytes: NOTHING, written: 0, size: 0 }));
    },
    readFile: async (path) => readContent(fileAt(path), 0, Number.POSITIVE_INFINITY),
    async writeFileAtomically(path, bytes) {
      put(path, { bytes: new Uint8Array(bytes), written: bytes.length, size: bytes.length });
    },
    async rename(from, to) {
      if (directories.has(from)) renameTree(from, to);
      else {
        put(to, fileAt(from));
        files.delete(from);
      }
    },
    async remove(path) {
      fileAt(path);
      files.delete(path);
    },
    async removeTree(path) {
      for (const names of [files, directories])
        for (const name of [...names.keys()]) if (isInside(name, path)) names.delete(name);
    },
    async syncDirectory(path) {
      assertDirectory(path);
    },
    async lock(path) {
      if (locks.has(path)) throw new DiskError('LOCKED', path, 'the directory is in use');
      locks.add(path);
      return {
        release: async () => {
          locks.delete(path);
        },
      };
    },
  };

  function renameTree(from: string, to: string): void {
    for (const [name, content] of [...files])
      if (isInside(name, from)) {
        files.delete(name);
        files.set(to + name.slice(from.length), content);
      }
    for (const name of [...directories])
      if (isInside(name, from)) {
        directories.delete(name);
        directories.add(to + name.slice(from.length));
      }
  }
}

const isInside = (name: string, directory: string): boolean => name === directory || name.startsWith(`${directory}/`);

function openFile(path: string, content: Content): DiskFile {
  let isClosed = false;
  const opened = (): Content => {
    if (isClosed) throw new DiskError('CLOSED', path, 'the file is closed');
    return content;
  };
  const readInto = (offset: number, into: Uint8Array): number => {
    const bytes = readContent(opened(), offset, into.length);
    into.set(bytes);
    return bytes.length;
  };
  return {
    read: async (offset, sizeBytes) => readContent(opened(), offset, sizeBytes),
    readInto: async (offset, into) => readInto(offset, into),
    async write(offset, parts) {
      let at = offset;
      for (const part of parts) {
        writeContent(opened(), at, part);
        at += part.length;
      }
    },
    async sync() {
      opened();
    },
    async allocate(sizeBytes) {
      const file = opened();
      file.size = Math.max(file.size, sizeBytes);
    },
    async truncate(sizeBytes) {
      const file = opened();
      if (sizeBytes < file.written) {
        file.bytes.fill(0, sizeBytes, file.written);
        file.written = sizeBytes;
      }
      file.size = sizeBytes;
    },
    size: async () => opened().size,
    async close() {
      isClosed = true;
    },
  };
}

function readContent({ bytes, written, size }: Content, offset: number, sizeBytes: number): Uint8Array {
  const end = Math.min(offset + sizeBytes, size);
  const found = new Uint8Array(Math.max(0, end - offset));
  if (offset < written) found.set(bytes.subarray(offset, Math.min(end, written)));
  return found;
}

function writeContent(content: Content, offset: number, part: Uint8Array): void {
  const end = offset + part.length;
  if (end > content.bytes.length) {
    const larger = new Uint8Array(Math.max(end, 2 * content.bytes.length));
    larger.set(content.bytes.subarray(0, content.written));
    content.bytes = larger;
  }
  content.bytes.set(part, offset);
  content.written = Math.max(content.written, end);
  content.size = Math.max(content.size, end);
}

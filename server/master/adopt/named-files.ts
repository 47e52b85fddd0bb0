import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { readText } from '../../../config/files.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { nodeFiles } from '../../../io/node/files.ts';
import { removeTree } from '../../../io/node/remove-tree.ts';
import type { Manifest } from '../../kubeadm/manifests.ts';
import { isShareable } from '../settings/convert.ts';
import { captureFile, NAMES_FILES, PATH_FIELDS, parseDocument } from '../settings/files.ts';
import { SETTINGS_LIMITS } from '../settings/limits.ts';
import { PROVIDER_CONFIG } from '../state/settings/secret-keys.ts';

const SOCKET = 'unix://';

/**
 * A kube-apiserver's configuration files name files and sockets by their paths in the container. This writes private,
 * temporary copies with the paths on the machine, where those differ.
 */
export class NamedFiles {
  readonly #manifest: Manifest;
  #directory: string | undefined;
  #count = 0;

  constructor(manifest: Manifest) {
    this.#manifest = manifest;
  }

  /** Returns the flags whose files name others, each with a file that is valid on the machine. Errors: UsageError. */
  locate(): Readonly<Record<string, string>> {
    const located = [...NAMES_FILES, PROVIDER_CONFIG].flatMap((name) => {
      const written = this.#manifest.written.get(name);
      const path = written && this.#locate(written, name, 1);
      if (!path || path === this.#manifest.flags.get(name)) return [];
      // Only a setting of the cluster outlasts the copy.
      if (!isShareable([captureFile(path, { name, files: nodeFiles })]))
        throw new UsageError(`--${name} is too large to be copied`);
      return [[name, path]];
    });
    return Object.fromEntries(located);
  }

  /** Deletes the copies. That also happens when the process exits. */
  readonly remove = (): void => {
    if (this.#directory !== undefined) removeTree(this.#directory);
    this.#directory = undefined;
    process.off('exit', this.remove);
  };

  #locate(inContainer: string, flag: string, depth: number): string {
    const { toHost } = this.#manifest;
    const path = toHost(inContainer);
    let isChanged = false;
    const json = JSON.stringify(this.#parse(path, flag, depth), (field, value: unknown) => {
      if (typeof value !== 'string' || value === '') return value;
      const isSocket = field === 'endpoint' && value.startsWith(`${SOCKET}/`);
      if (!isSocket && (flag === PROVIDER_CONFIG || !PATH_FIELDS.includes(field))) return value;
      const located = isSocket
        ? SOCKET + toHost(value.slice(SOCKET.length))
        : this.#locate(resolve(dirname(inContainer), value), flag, depth + 1);
      isChanged ||= located !== (isSocket ? value : resolve(dirname(path), value));
      return located;
    });
    return isChanged ? this.write(json) : path;
  }

  #parse(path: string, flag: string, depth: number): unknown {
    try {
      return depth < SETTINGS_LIMITS.fileDepth ? parseDocument(readText(path, `--${flag}`)) : undefined;
    } catch (error) {
      // The setting's own reader reports a missing file, if it needs that.
      if (error instanceof UsageError) return undefined;
      throw error;
    }
  }

  /** Writes a temporary file, and returns its path. */
  write(text: string): string {
    if (this.#directory === undefined) process.once('exit', this.remove);
    this.#directory ??= mkdtempSync(join(tmpdir(), 'keelson-adopt-'));
    const path = join(this.#directory, `${++this.#count}.json`);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  }
}

import { stat } from 'node:fs/promises';
import { messageOf } from '../../../base/error-message.ts';
import { loadTlsMaterial, type TlsMaterial } from './material.ts';
import type { TlsSettings } from './settings.ts';

/** The result of reading changed files, for the log. */
export type TlsEvent =
  | { readonly type: 'reloaded'; readonly files: readonly string[] }
  /** The files are unusable, and the previous ones remain in use. */
  | { readonly type: 'reloadFailed'; readonly reason: string };

/** A file that was modified this recently may change again without a visible change of its timestamps. */
const SETTLED_MS = 100;

/**
 * Provides the certificates, keys, CA and revocation list that are currently on disk. Before each handshake it checks
 * the files and reloads them if one has changed. Inconsistent files (one of a pair replaced, or half-written) are
 * ignored, and the next handshake checks again.
 */
export class TlsSource {
  readonly settings: TlsSettings;
  readonly #files: readonly string[];
  readonly #onEvent: (event: TlsEvent) => void;
  #material: TlsMaterial;
  /** The files' signature at the last load. If undefined, they are reloaded. */
  #seen: string | undefined;
  /** The reason why the last reload failed, so that it is reported only once. */
  #failed: string | undefined;
  #reloading: Promise<void> | undefined;

  /** Errors: TlsFileError. */
  constructor(settings: TlsSettings, onEvent: (event: TlsEvent) => void = () => undefined) {
    const { certFile, keyFile, dialCertFile, dialKeyFile, trustedCaFile, crlFile } = settings;
    this.settings = settings;
    this.#files = [certFile, keyFile, dialCertFile, dialKeyFile, trustedCaFile, crlFile].filter(
      (path) => path !== undefined,
    );
    this.#onEvent = onEvent;
    this.#material = loadTlsMaterial(settings);
  }

  /** Returns the current material. Concurrent handshakes share one check of the files. */
  async current(): Promise<TlsMaterial> {
    this.#reloading ??= this.#reload().finally(() => {
      this.#reloading = undefined;
    });
    await this.#reloading;
    return this.#material;
  }

  async #reload(): Promise<void> {
    const { signature, isSettled } = await signatureOf(this.#files);
    if (signature === this.#seen) return;
    this.#seen = isSettled ? signature : undefined;
    try {
      const material = loadTlsMaterial(this.settings);
      this.#failed = undefined;
      if (material.digest === this.#material.digest) return;
      this.#material = material;
      this.#onEvent({ type: 'reloaded', files: this.#files });
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== this.#failed) this.#onEvent({ type: 'reloadFailed', reason });
      this.#failed = reason;
    }
  }
}

async function signatureOf(
  files: readonly string[],
): Promise<{ readonly signature: string; readonly isSettled: boolean }> {
  const youngestMs = Date.now() - SETTLED_MS;
  const parts = await Promise.all(
    files.map(async (path) => {
      try {
        const { ino, size, mtimeNs, ctimeNs, ctimeMs } = await stat(path, { bigint: true });
        return { text: `${ino} ${size} ${mtimeNs} ${ctimeNs}`, isSettled: ctimeMs < youngestMs };
      } catch {
        return { text: 'missing', isSettled: true };
      }
    }),
  );
  return {
    signature: parts.map(({ text }) => text).join('\n'),
    isSettled: parts.every(({ isSettled }) => isSettled),
  };
}

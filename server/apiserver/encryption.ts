import type { ApiServerOptions } from '../../apiserver/server.ts';
import { KMS_LIMITS } from '../../apiserver/store/encryption/limits.ts';
import type { Encryption, EncryptionSettings } from '../../config/apiserver/encryption-options.ts';
import type { Logger } from '../process/log.ts';
import { reread } from '../process/reread.ts';

/** The encryption of a running API server. */
export interface FollowedEncryption {
  readonly options: Pick<ApiServerOptions, 'transformerOf' | 'checkKms'>;
  /** Resolves when the KMS plugins are healthy for the first time. */
  readonly ready: Promise<void>;
  stop(): void;
}

/**
 * Follows the keys of the KMS plugins, and the file if automatic reloading is enabled. A changed file takes effect only
 * when its plugins are healthy. Errors: UsageError.
 */
export function followEncryption({ read, isReloaded }: EncryptionSettings, logger: Logger): FollowedEncryption {
  let current = read();
  let newest = current;
  let hasFailed = false;
  let onHealthy = (): void => undefined;
  const ready = new Promise<void>((resolve) => {
    onHealthy = resolve;
  });
  const poll = async (): Promise<void> => {
    const candidate = newest;
    const [problem] = await Promise.all([checkPlugins(candidate), checkPlugins(current)]);
    if (candidate !== newest) return;
    if (problem === undefined) {
      current = candidate;
      onHealthy();
    }
    if (hasFailed === (problem !== undefined)) return;
    hasFailed = !hasFailed;
    if (problem === undefined) logger.info({}, 'the KMS plugins are healthy');
    else if (current === candidate) logger.warn({ error: problem }, 'a KMS plugin is not healthy');
    else logger.warn({ error: problem }, 'the old encryption keys remain in use until the new KMS plugins are healthy');
  };
  const use = (changed: Encryption): void => {
    newest = changed;
    void poll();
  };
  void poll();
  const timer = setInterval(poll, KMS_LIMITS.pollMs).unref();
  const stopReading = isReloaded
    ? reread(read, use, { logger, what: 'keys of the encryption in the store' })
    : undefined;
  return {
    options: {
      transformerOf: (resource) => current.transformerOf(resource),
      ...((isReloaded || current.plugins.length > 0) && { checkKms: () => checkPlugins(current) }),
    },
    ready,
    stop: () => {
      clearInterval(timer);
      stopReading?.();
    },
  };
}

/** Returns settings that reload the file only when it has the expected digest, so that damaged keys never encrypt. */
export function checkReloads(settings: EncryptionSettings, expected: () => string | undefined): EncryptionSettings {
  let first: string | undefined;
  const read = (): Encryption => {
    const found = settings.read();
    first ??= found.digest;
    if (found.digest !== first && found.digest !== expected())
      throw new Error("they are not those of the cluster's settings");
    return found;
  };
  return { ...settings, read };
}

async function checkPlugins({ plugins }: Encryption): Promise<string | undefined> {
  return (await Promise.all(plugins.map((plugin) => plugin.check()))).find((problem) => problem !== undefined);
}

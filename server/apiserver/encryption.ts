import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { KmsIo, KmsProvider } from '../../apiserver/store/encryption/kms.ts';
import { KMS_LIMITS } from '../../apiserver/store/encryption/limits.ts';
import type { Encryption, EncryptionSettings } from '../../config/apiserver/encryption-options.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Logger } from '../process/log.ts';
import { reread } from '../process/reread.ts';

/** The encryption of a running API server. */
export interface FollowedEncryption {
  readonly options: Pick<ApiServerOptions, 'transformerOf' | 'checkKms'>;
  /** Resolves when the KMS plugins are healthy for the first time. */
  readonly ready: Promise<void>;
  stop(): void;
}

/** The other processes of a server, with which it shares the seeds that its KMS plugins have decrypted. */
export interface SeedSharing {
  findSeed(id: string): Promise<Buffer | undefined>;
  offerSeeds(knownSeed: (id: string) => Buffer | undefined): void;
}

/** The master of a server. */
export interface KmsSupervisor {
  /** Chooses the seeds that the plugins write with. Called before each check of their health. */
  choose(plugins: readonly KmsProvider[]): Promise<unknown>;
  /** Called after each check that has failed. */
  onProblem(): void;
}

interface Environment extends KmsIo {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly supervisor?: KmsSupervisor | undefined;
  readonly workers?: SeedSharing | undefined;
}

/**
 * Follows the keys of the KMS plugins, and the file if automatic reloading is enabled. A changed file takes effect only
 * when its plugins are healthy. Errors: UsageError.
 */
export function followEncryption(settings: EncryptionSettings, environment: Environment): FollowedEncryption {
  const { isReloaded } = settings;
  const { clock, logger, supervisor, workers } = environment;
  const read = (): Encryption => settings.read({ ...environment, findSeed: workers && ((id) => workers.findSeed(id)) });
  let current = read();
  workers?.offerSeeds((id) => current.plugins.map((plugin) => plugin.knownSeed(id)).find((seed) => seed !== undefined));
  let newest = current;
  let hasFailed = false;
  let onHealthy = (): void => undefined;
  const ready = new Promise<void>((resolve) => {
    onHealthy = resolve;
  });
  const poll = async (): Promise<void> => {
    const candidate = newest;
    await supervisor?.choose(candidate.plugins);
    const [problem] = await Promise.all([checkPlugins(candidate), checkPlugins(current)]);
    if (candidate !== newest) return;
    if (problem === undefined) {
      current = candidate;
      onHealthy();
    } else supervisor?.onProblem();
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
  const stopping = new AbortController();
  const keepPolling = async ({ signal } = stopping): Promise<void> => {
    do {
      await poll();
      await sleep(clock, hasFailed ? KMS_LIMITS.failureMs : KMS_LIMITS.pollMs, signal);
    } while (!signal.aborted);
  };
  const mayUseKms = isReloaded || current.plugins.length > 0;
  void (mayUseKms ? keepPolling() : poll());
  const stopReading = isReloaded
    ? reread(read, use, { logger, what: 'keys of the encryption in the store' })
    : undefined;
  return {
    options: {
      transformerOf: (resource) => current.transformerOf(resource),
      ...(mayUseKms && { checkKms: () => checkPlugins(current) }),
    },
    ready,
    stop: () => {
      stopping.abort();
      stopReading?.();
    },
  };
}

/** Returns settings that reload the file only when it has the expected digest, so that damaged keys never encrypt. */
export function checkReloads(settings: EncryptionSettings, expected: () => string | undefined): EncryptionSettings {
  let first: string | undefined;
  const read = (io?: KmsIo): Encryption => {
    const found = settings.read(io);
    first ??= found.digest;
    if (found.digest !== first && found.digest !== expected())
      throw new Error("they are not those of the cluster's settings");
    return found;
  };
  return { ...settings, read };
}

async function checkPlugins({ plugins }: Encryption): Promise<string | undefined> {
  return (await Promise.all(plugins.map((plugin) => plugin.findProblem()))).find((problem) => problem !== undefined);
}

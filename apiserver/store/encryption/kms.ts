import { randomBytes, randomUUID } from 'node:crypto';
import { BoundedMap } from '../../../base/bounded-map.ts';
import { messageOf } from '../../../base/error-message.ts';
import { KeyPending, withKeys } from '../../scheme/pending-key.ts';
import { aesGcm, derivedAesGcm } from './ciphers.ts';
import type { PluginAddress, WrappedSeed } from './kms-protocol.ts';
import { KMS_LIMITS } from './limits.ts';
import { KeyUnavailable, type Revealed, TransformError, type ValueTransformer } from './transformer.ts';

/** The ciphers by an envelope's type. Before Kubernetes 1.29, the seed itself was the key. */
const CIPHERS = [aesGcm, derivedAesGcm];
const DERIVED = 1;
const SEED_BYTES = 32;

/** One `kms` entry of an EncryptionConfiguration. */
export interface KmsSettings extends PluginAddress {
  readonly name: string;
}

/** The result of a call, which is reused for a while. */
interface Outcome {
  readonly problem: string | undefined;
  readonly untilMs: number;
}

/**
 * Envelope encryption through a KMS v2 plugin. Values are encrypted locally with keys that derive from a seed, and
 * carry that seed as the plugin has encrypted it. The plugin is therefore called once per seed, not per value.
 * Source: apiserver storage/value/encrypt/envelope/kmsv2, and server/options/encryptionconfig.
 */
export class KmsProvider implements ValueTransformer {
  readonly #settings: KmsSettings;
  readonly #nowMs: () => number;
  /** Decrypted seeds, calls in progress and failed calls, by `idOf`. */
  readonly #seeds = new BoundedMap<Buffer | Promise<void> | Outcome>(KMS_LIMITS.seedsBytes);
  #outage: Outcome | undefined;
  #writing: { readonly seed: Buffer; readonly wrapped: WrappedSeed; readonly untilMs: number } | undefined;
  #health: Outcome | undefined;
  #checking: Promise<string | undefined> | undefined;

  constructor(settings: KmsSettings, nowMs = () => performance.now()) {
    this.#settings = settings;
    this.#nowMs = nowMs;
  }

  fromStorage(stored: Buffer, key: string): Revealed {
    const { data, type, ...wrapped } = protocol().decodeEnvelope(stored);
    const cipher = CIPHERS[type];
    if (cipher === undefined || !isValid(wrapped)) throw new TransformError('the KMS envelope is invalid');
    const { value } = cipher(this.#seedOf(wrapped)).fromStorage(data, key);
    return { value, isStale: type !== DERIVED || wrapped.keyId !== this.#writing?.wrapped.keyId };
  }

  toStorage(value: Buffer, key: string): Buffer {
    const writing = this.#fresh(this.#writing);
    if (writing === undefined) {
      const problem = this.#fresh(this.#health)?.problem;
      throw problem === undefined ? new KeyPending(this.check()) : new KeyUnavailable(problem);
    }
    const data = derivedAesGcm(writing.seed).toStorage(value, key);
    return protocol().encodeEnvelope({ ...writing.wrapped, data, type: DERIVED });
  }

  /** Follows the plugin's current key, and returns why the plugin is unhealthy, if it is. */
  async check(): Promise<string | undefined> {
    const known = this.#fresh(this.#health);
    if (known !== undefined) return known.problem;
    this.#checking ??= this.#renew()
      .then(
        (): Outcome => ({ problem: undefined, untilMs: this.#nowMs() + KMS_LIMITS.statusMs }),
        (error: unknown) => this.#failure('is not healthy', error),
      )
      .then((health) => {
        this.#health = health;
        this.#checking = undefined;
        return health.problem;
      });
    return this.#checking;
  }

  async #renew(): Promise<void> {
    const { callPlugin } = await withKeys(protocol);
    const { version, healthz, keyId } = await callPlugin(this.#settings, 'Status', {});
    if (version !== 'v2' && version !== 'v2beta1') throw new TransformError(`its API version is "${version}", not v2`);
    // A plugin whose KMS is down still names its key, and writing with the seed of that key needs no KMS.
    const following = this.#follow(keyId);
    if (healthz === 'ok') return following;
    await following.catch(() => undefined);
    throw new TransformError(`its status is ${JSON.stringify(healthz)}`);
  }

  /** Extends the time for writing with the current seed, or replaces the seed if the key has changed. */
  async #follow(keyId: string): Promise<void> {
    const current = this.#writing?.wrapped.keyId === keyId ? this.#writing : await this.#createSeed(keyId);
    this.#writing = { ...current, untilMs: this.#nowMs() + KMS_LIMITS.writeMs };
  }

  async #createSeed(keyId: string): Promise<{ readonly seed: Buffer; readonly wrapped: WrappedSeed }> {
    const seed = randomBytes(SEED_BYTES);
    const wrapped = await protocol().callPlugin(this.#settings, 'Encrypt', { plaintext: seed, uid: randomUUID() });
    if (!isValid(wrapped)) throw new TransformError('Encrypt returned an invalid key id, ciphertext or annotation');
    if (wrapped.keyId !== keyId) throw new TransformError('Status and Encrypt returned different key ids');
    // Otherwise, a plugin that may only encrypt would go unnoticed until a restart, with all values written since.
    if (!seed.equals(await this.#decrypt(wrapped))) throw new TransformError('Decrypt does not reverse Encrypt');
    this.#seeds.adopt(idOf(wrapped), seed, SEED_BYTES);
    return { seed, wrapped };
  }

  #seedOf(wrapped: WrappedSeed): Buffer {
    const id = idOf(wrapped);
    const known = this.#seeds.get(id);
    if (Buffer.isBuffer(known)) return known;
    if (known instanceof Promise) throw new KeyPending(known);
    const failure = this.#fresh(known) ?? this.#fresh(this.#outage);
    if (failure !== undefined) throw new KeyUnavailable(failure.problem);
    const fetched = this.#decrypt(wrapped)
      .catch((error: unknown) => {
        const failed = this.#failure('did not decrypt the key', error);
        if (protocol().isOutage(error)) this.#outage = failed;
        return failed;
      })
      .then((result) => this.#seeds.adopt(id, result, SEED_BYTES));
    this.#seeds.adopt(id, fetched, SEED_BYTES);
    throw new KeyPending(fetched);
  }

  async #decrypt(wrapped: WrappedSeed): Promise<Buffer> {
    const { plaintext } = await protocol().callPlugin(this.#settings, 'Decrypt', { ...wrapped, uid: randomUUID() });
    if (plaintext.length !== SEED_BYTES) throw new TransformError(`Decrypt returned ${plaintext.length} bytes`);
    return plaintext;
  }

  #failure(what: string, error: unknown): Outcome {
    const problem = `KMS plugin ${this.#settings.name} ${what}: ${messageOf(error)}`;
    return { problem, untilMs: this.#nowMs() + KMS_LIMITS.failureMs };
  }

  #fresh<T extends { readonly untilMs: number }>(result: T | undefined): T | undefined {
    return result !== undefined && this.#nowMs() < result.untilMs ? result : undefined;
  }
}

let loaded: typeof import('./kms-protocol.ts') | undefined;

/** Errors: KeyPending until the libraries are loaded. */
function protocol(): NonNullable<typeof loaded> {
  if (loaded !== undefined) return loaded;
  throw new KeyPending(import('./kms-protocol.ts').then((module) => (loaded = module)));
}

/** Identifies a seed by everything that the plugin is given to decrypt it. Go writes a map in any order. */
function idOf({ keyId, ciphertext, annotations }: WrappedSeed): string {
  const pairs = Object.entries(annotations).map(([name, value]) => `${name}=${value.toString('base64')}`);
  return JSON.stringify([keyId, ciphertext.toString('base64'), pairs.sort()]);
}

const DOMAIN_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)+\.?$/;

/** Reports whether a kube-apiserver would read values with this seed. */
function isValid({ keyId, ciphertext, annotations }: WrappedSeed): boolean {
  const pairs = Object.entries(annotations);
  return (
    keyId !== '' &&
    Buffer.byteLength(keyId) <= KMS_LIMITS.keyIdBytes &&
    ciphertext.length > 0 &&
    ciphertext.length <= KMS_LIMITS.ciphertextBytes &&
    pairs.reduce((sum, [name, value]) => sum + name.length + value.length, 0) <= KMS_LIMITS.annotationsBytes &&
    pairs.every(([name]) => DOMAIN_NAME.test(name))
  );
}

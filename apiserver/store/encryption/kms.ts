import { randomBytes, randomUUID } from 'node:crypto';
import { BoundedMap } from '../../../base/bounded-map.ts';
import { messageOf } from '../../../base/error-message.ts';
import { FetchPending, withKeys } from '../../scheme/pending-key.ts';
import type { Fault } from '../unreadable.ts';
import { aesGcm, derivedAesGcm } from './ciphers.ts';
import type { callPlugin, PluginAddress, WrappedSeed } from './kms-protocol.ts';
import { KMS_LIMITS } from './limits.ts';
import { hasPrefix, KeyUnavailable, type Revealed, TransformError, type ValueTransformer } from './transformer.ts';

/** The ciphers by an envelope's type. Before Kubernetes 1.29, the seed itself was the key. */
const CIPHERS = [aesGcm, derivedAesGcm];
const DERIVED = 1;
const SEED_BYTES = 32;

/** One `kms` entry of an EncryptionConfiguration. */
export interface KmsSettings extends PluginAddress {
  readonly name: string;
}

/** The machine as a provider uses it. */
export interface KmsIo {
  readonly clock: { nowMs(): number };
  readonly callKms: typeof callPlugin;
  /** Asks the server's other processes for their `knownSeed`. It never rejects. */
  readonly findSeed?: ((id: string) => Promise<Buffer | undefined>) | undefined;
}

/** This machine. */
export const nodeKms: KmsIo = {
  clock: { nowMs: () => performance.now() },
  callKms: async (...call) => (await withKeys(protocol)).callPlugin(...call),
};

/** A seed, and the form in which values carry it. */
export interface Seed {
  readonly seed: Buffer;
  readonly wrapped: WrappedSeed;
}

/** The seed that a server writes with, or why it must not write. */
export type Choice = Seed | string;

/** The result of a call, which is reused for a while. */
interface Outcome {
  readonly problem: string | undefined;
  readonly untilMs: number;
}

interface Failure extends Outcome {
  readonly problem: string;
  readonly fault: Fault;
}

/**
 * Envelope encryption through a KMS v2 plugin. Values are encrypted locally with keys that derive from a seed, and
 * carry that seed as the plugin has encrypted it. The plugin is therefore called once per seed, not per value.
 * Source: apiserver storage/value/encrypt/envelope/kmsv2, and server/options/encryptionconfig.
 */
export class KmsProvider implements ValueTransformer {
  /** When the plugin last rejected a key. */
  rejectedMs = Number.NEGATIVE_INFINITY;
  readonly #settings: KmsSettings;
  readonly #io: KmsIo;
  /** Decrypted seeds, calls in progress and failed calls, by `idOf`. */
  readonly #seeds = new BoundedMap<Buffer | Promise<void> | Failure>(KMS_LIMITS.seedsBytes);
  #outage: Failure | undefined;
  #writing: (Seed & { readonly untilMs: number }) | undefined;
  /** Set by `choose`; a promise until the first choice is made. */
  #choice: Choice | Promise<void> | undefined;
  #health: Outcome | undefined;
  #checking: Promise<string | undefined> | undefined;

  constructor(settings: KmsSettings, io = nodeKms) {
    this.#settings = settings;
    this.#io = io;
  }

  get name(): string {
    return this.#settings.name;
  }

  /** The seed under the plugin's current key, as of the last successful `check`. */
  get ownSeed(): Seed | undefined {
    return this.#writing;
  }

  fromStorage(stored: Buffer, key: string): Revealed {
    const { data, type, ...wrapped } = protocol().decodeEnvelope(stored);
    const cipher = CIPHERS[type];
    if (cipher === undefined || !isValid(wrapped)) throw new TransformError('the KMS envelope is invalid');
    const { value } = cipher(this.#seedOf(wrapped)).fromStorage(data, key);
    const current = typeof this.#choice === 'object' && 'seed' in this.#choice ? this.#choice : this.#writing;
    return { value, isStale: type !== DERIVED || wrapped.keyId !== current?.wrapped.keyId };
  }

  toStorage(value: Buffer, key: string): Buffer {
    const writing = this.#fresh(this.#writing);
    if (writing === undefined) {
      const problem = this.#fresh(this.#health)?.problem;
      throw problem === undefined ? new FetchPending(this.check()) : new KeyUnavailable(problem);
    }
    const choice = this.#choice ?? writing;
    if (choice instanceof Promise) throw new FetchPending(choice);
    if (typeof choice === 'string') throw new KeyUnavailable(choice);
    const data = derivedAesGcm(choice.seed).toStorage(value, key);
    return protocol().encodeEnvelope({ ...choice.wrapped, data, type: DERIVED });
  }

  /** Overrides the seed for writing. Writes wait for the first choice, and a later one that fails changes nothing. */
  choose(next: Promise<Choice>): Promise<void> {
    const made: Promise<void> = next.then(
      (choice) => {
        this.#choice = choice;
      },
      (error: unknown) => {
        if (this.#choice === made) this.#choice = `KMS plugin ${this.name} is not verified yet: ${messageOf(error)}`;
      },
    );
    this.#choice ??= made;
    return made;
  }

  /** Returns why the plugin is unhealthy or must not be used for writing, if so. */
  async findProblem(): Promise<string | undefined> {
    const problem = await this.check();
    if (problem !== undefined) return problem;
    if (this.#choice instanceof Promise) return `KMS plugin ${this.name} is not verified yet`;
    return typeof this.#choice === 'string' ? this.#choice : undefined;
  }

  /** Asks the plugin for a seed, even a known one. Returns undefined if it rejects that. Errors: KeyUnavailable. */
  async open(wrapped: WrappedSeed): Promise<Buffer | undefined> {
    const result = await this.#fetch(wrapped);
    if (Buffer.isBuffer(result)) {
      this.#seeds.adopt(idOf(wrapped), result, SEED_BYTES);
      return result;
    }
    if (result.fault === 'unavailable') throw new KeyUnavailable(result.problem);
    return undefined;
  }

  /** Returns a seed that the plugin has decrypted. */
  knownSeed(id: string): Buffer | undefined {
    const known = this.#seeds.get(id);
    return Buffer.isBuffer(known) ? known : undefined;
  }

  /** Makes the next `check` create a new seed, although the key ID is the same. */
  discardSeed(): void {
    this.#writing = undefined;
    this.#health = undefined;
  }

  /** Follows the plugin's current key, and returns why the plugin is unhealthy, if it is. */
  async check(): Promise<string | undefined> {
    const known = this.#fresh(this.#health);
    if (known !== undefined) return known.problem;
    this.#checking ??= this.#renew()
      .then(
        (): Outcome => ({ problem: undefined, untilMs: this.#io.clock.nowMs() + KMS_LIMITS.statusMs }),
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
    const { version, healthz, keyId } = await this.#io.callKms(this.#settings, 'Status', {});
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
    this.#seeds.adopt(idOf(current.wrapped), current.seed, SEED_BYTES);
    this.#writing = { ...current, untilMs: this.#io.clock.nowMs() + KMS_LIMITS.writeMs };
  }

  async #createSeed(keyId: string): Promise<Seed> {
    const seed = randomBytes(SEED_BYTES);
    const wrapped = await this.#io.callKms(this.#settings, 'Encrypt', { plaintext: seed, uid: randomUUID() });
    if (!isValid(wrapped)) throw new TransformError('Encrypt returned an invalid key id, ciphertext or annotation');
    if (wrapped.keyId !== keyId) throw new TransformError('Status and Encrypt returned different key ids');
    // Otherwise, a plugin that may only encrypt would go unnoticed until a restart, with all values written since.
    if (!seed.equals(await this.#decrypt(wrapped))) throw new TransformError('Decrypt does not reverse Encrypt');
    return { seed, wrapped };
  }

  #seedOf(wrapped: WrappedSeed): Buffer {
    const id = idOf(wrapped);
    const known = this.#seeds.get(id);
    if (Buffer.isBuffer(known)) return known;
    if (known instanceof Promise) throw new FetchPending(known);
    const failure = this.#fresh(known) ?? (this.#io.findSeed === undefined ? this.#fresh(this.#outage) : undefined);
    if (failure !== undefined) throw new KeyUnavailable(failure.problem, failure.fault);
    const fetched = this.#obtain(wrapped).then((result) => this.#seeds.adopt(id, result, SEED_BYTES));
    this.#seeds.adopt(id, fetched, SEED_BYTES);
    throw new FetchPending(fetched);
  }

  /** If the plugin fails, another process may still have the seed. All must then read the same values. */
  async #obtain(wrapped: WrappedSeed): Promise<Buffer | Failure> {
    const result = this.#fresh(this.#outage) ?? (await this.#fetch(wrapped));
    if (Buffer.isBuffer(result)) return result;
    const found = await this.#io.findSeed?.(idOf(wrapped));
    return found ?? { ...result, untilMs: this.#io.clock.nowMs() + KMS_LIMITS.failureMs };
  }

  /**
   * Plugins report a missing key and an outage of their KMS with the same codes. A key therefore counts as missing only
   * if it is rejected both before and after the plugin has encrypted and decrypted a new seed.
   */
  async #fetch(wrapped: WrappedSeed): Promise<Buffer | Failure> {
    const { isOutage } = await withKeys(protocol);
    for (let isWorking = false; ; isWorking = true) {
      try {
        return await this.#decrypt(wrapped);
      } catch (error) {
        const isDown = isOutage(error) || !(isWorking || (await this.#isWorking()));
        const failure = this.#failure('did not decrypt the key', error);
        if (isOutage(error)) this.#outage = failure;
        if (isDown) return failure;
        if (!isWorking) continue;
        this.rejectedMs = this.#io.clock.nowMs();
        return { ...failure, fault: 'missing-key' };
      }
    }
  }

  #isWorking(): Promise<boolean> {
    return this.#io
      .callKms(this.#settings, 'Status', {})
      .then(({ healthz, keyId }) => (healthz === 'ok' ? this.#createSeed(keyId) : undefined))
      .then(Boolean, () => false);
  }

  async #decrypt(wrapped: WrappedSeed): Promise<Buffer> {
    const { plaintext } = await this.#io.callKms(this.#settings, 'Decrypt', { ...wrapped, uid: randomUUID() });
    if (plaintext.length !== SEED_BYTES) throw new TransformError(`Decrypt returned ${plaintext.length} bytes`);
    return plaintext;
  }

  #failure(what: string, error: unknown): Failure {
    const problem = `KMS plugin ${this.#settings.name} ${what}: ${messageOf(error).trimEnd()}`;
    return { problem, fault: 'unavailable', untilMs: this.#io.clock.nowMs() + KMS_LIMITS.failureMs };
  }

  #fresh<T extends { readonly untilMs: number }>(result: T | undefined): T | undefined {
    return result !== undefined && this.#io.clock.nowMs() < result.untilMs ? result : undefined;
  }
}

/** Returns the prefix of the values that a provider writes. */
export const kmsPrefixOf = (name: string): string => `k8s:enc:kms:v2:${name}:`;

/** Returns the seed of a stored value, or undefined unless it is a valid envelope of the named provider. */
export async function seedIn(stored: Buffer, name: string): Promise<WrappedSeed | undefined> {
  const prefix = Buffer.from(kmsPrefixOf(name));
  if (!hasPrefix(stored, prefix)) return undefined;
  const { decodeEnvelope } = await withKeys(protocol);
  try {
    const { keyId, ciphertext, annotations } = decodeEnvelope(stored.subarray(prefix.length));
    return [{ keyId, ciphertext, annotations }].find(isValid);
  } catch {
    return undefined;
  }
}

let loaded: typeof import('./kms-protocol.ts') | undefined;

/** Returns the wire formats. Errors: FetchPending until the libraries are loaded. */
export function protocol(): NonNullable<typeof loaded> {
  if (loaded !== undefined) return loaded;
  throw new FetchPending(import('./kms-protocol.ts').then((module) => (loaded = module)));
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

import { seedIn } from '../../../../apiserver/store/encryption/kms.ts';
import type { WrappedSeed } from '../../../../apiserver/store/encryption/kms-protocol.ts';
import { valueBuffer } from '../../../../apiserver/store/object-store.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { type KeySample, sampleOf } from '../../state/kms.ts';
import { KEY_LIMITS } from './limits.ts';
import { valuesIn } from './survey.ts';

/** Finds the keys of one KMS provider that stored objects use. Errors: StoreError. */
export class KeyUsage {
  readonly #kv: KvClient;
  readonly #provider: string;
  readonly #root: string;
  /** An object that was last seen with each key ID, so that a repeated question needs no scan. */
  readonly #examples = new Map<string, string>();

  constructor(kv: KvClient, { provider, prefix }: { readonly provider: string; readonly prefix: string }) {
    [this.#kv, this.#provider, this.#root] = [kv, provider, `${prefix}/`];
  }

  /** Reports whether any object is encrypted under a key ID. */
  async isUsed(keyId: string): Promise<boolean> {
    for (const prefix of new Set([this.#examples.get(keyId) ?? this.#root, this.#root])) {
      for await (const [key, seed] of this.#seedsUnder(prefix)) {
        if (seed.keyId !== keyId) continue;
        this.#examples.set(keyId, key);
        return true;
      }
    }
    this.#examples.delete(keyId);
    return false;
  }

  /** Returns the most frequent seed of each key ID, because a single value may be damaged. */
  async findSamples(): Promise<readonly KeySample[]> {
    const counts = new Map<string, { readonly sample: KeySample; count: number }>();
    for await (const [, seed] of this.#seedsUnder(this.#root)) {
      const sample = sampleOf(seed);
      const known = counts.get(sample.ciphertext);
      if (known !== undefined) known.count++;
      else if (counts.size < KEY_LIMITS.countedSeeds) counts.set(sample.ciphertext, { sample, count: 1 });
    }
    const sorted = [...counts.values()].sort((a, b) => a.count - b.count);
    return [...new Map(sorted.map(({ sample }) => [sample.keyId, sample])).values()].slice(-KEY_LIMITS.samples);
  }

  async *#seedsUnder(prefix: string): AsyncIterable<readonly [key: string, seed: WrappedSeed]> {
    for await (const stored of valuesIn([this.#kv])(prefix)) {
      const seed = await seedIn(valueBuffer(stored), this.#provider);
      if (seed !== undefined) yield [stored.key, seed];
    }
  }
}

/** Ensures that the masters' KMS plugins decrypt each other's values. The README has the rules. */

import type { Choice, KmsProvider, Seed } from '../../../../apiserver/store/encryption/kms.ts';
import { createFailure } from '../../../../config/usage-error.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../../io/interfaces.ts';
import type { KmsSupervisor } from '../../../apiserver/encryption.ts';
import { CALL } from '../../../host/limits.ts';
import { createIdleTimer } from '../../../host/wait.ts';
import { AGAIN, type Reconciler } from '../../reconciler/reconciler.ts';
import {
  type KeySample,
  KMS_RECORDS,
  type KmsRecord,
  readersOf,
  readKmsRecord,
  rejectersOf,
  sampleOf,
  wrappedOf,
} from '../../state/kms.ts';
import { pick } from '../../state/settings/values.ts';
import { fetchRecords } from '../../state/store.ts';
import { KeyUsage } from './key-usage.ts';
import { KEY_LIMITS } from './limits.ts';

interface OwnMaster {
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly name: string;
  /** The prefix of the objects. */
  readonly prefix: string;
}

/** The part of one API-server process in the agreement. */
export class KmsAgreement implements KmsSupervisor {
  /** Resolves when a plugin has a problem for the first time. */
  readonly failed: Promise<void>;
  /** Withdraws this master from the records of providers that it no longer has. */
  readonly cleaner: Reconciler;
  onProblem = (): void => undefined;
  readonly #master: OwnMaster;
  #voters = new Map<KmsProvider, Voter>();

  constructor(master: OwnMaster) {
    this.#master = master;
    this.failed = new Promise((resolve) => {
      this.onProblem = resolve;
    });
    const local = (): readonly string[] => [...this.#voters.keys()].map(({ name }) => name);
    this.cleaner = { name: 'kms', inputs: { local }, reconcile: () => withdraw(master, local()) };
  }

  choose(plugins: readonly KmsProvider[]): Promise<unknown> {
    this.#voters = new Map(plugins.map((each) => [each, this.#voters.get(each) ?? new Voter(each, this.#master)]));
    return Promise.all([...this.#voters].map(([plugin, voter]) => plugin.choose(voter.vote())));
  }
}

/** Tries the samples of one provider on this master's plugin. */
class Voter {
  readonly #plugin: KmsProvider;
  readonly #master: OwnMaster;
  readonly #usage: KeyUsage;
  readonly #proposedMsOf: (mark: string) => number;
  /** The plugin's last response to each sample of the record, and its own key ID at that time. */
  readonly #tried = new Map<
    string,
    { readonly seed: Buffer | undefined; readonly atMs: number; readonly keyId: string }
  >();
  /** Whether the plugin has ever decrypted an accepted sample for this process. */
  #hasAgreed = false;
  /** Whether the plugin has decrypted this server's own seed since it last tried a sample. */
  #isOwnVerified = false;

  constructor(plugin: KmsProvider, master: OwnMaster) {
    [this.#plugin, this.#master] = [plugin, master];
    this.#usage = new KeyUsage(master.kv, { provider: plugin.name, prefix: master.prefix });
    this.#proposedMsOf = createIdleTimer(master.clock);
  }

  /** Updates the record, and returns this server's choice. Errors: those of the plugin and the store. */
  async vote(): Promise<Choice> {
    const { kv, name } = this.#master;
    const problem = await this.#plugin.check();
    const own = problem === undefined ? this.#plugin.ownSeed : undefined;
    for (let count = 0; count < KEY_LIMITS.attempts; count++) {
      const { record: stored, replace } = await readKmsRecord(kv, this.#plugin.name);
      const masters = [name, ...(await listMasters(kv))];
      const record = restrict(stored, masters);
      const down = record.down.filter((other) => other !== name);
      if (own === undefined) {
        this.#tried.clear();
        await replace({ ...record, down: [...down, name].sort() });
        break;
      }
      const question = record.question && (await this.#answer(record.question));
      const tried = await this.#tryAll(record.samples, own);
      await this.#verify(own);
      const { samples, choice } = await this.#decide(tried, { own, masters });
      if (await replace({ samples, down, question })) return choice;
    }
    throw createFailure(problem ?? 'other masters keep changing its record');
  }

  async #answer(question: KeySample): Promise<KeySample> {
    if (Object.hasOwn(question.verdicts, this.#master.name)) return question;
    return this.#withVerdict(question, await this.#plugin.open(wrappedOf(question)));
  }

  /** Adds this master's verdicts. After an upgrade or a restore, the stored objects provide the samples. */
  async #tryAll(recorded: readonly KeySample[], { wrapped: { keyId } }: Seed): Promise<readonly KeySample[]> {
    const samples = recorded.length > 0 ? recorded : await this.#usage.findSamples();
    const atMs = this.#master.clock.nowMs();
    for (const [ciphertext, last] of this.#tried) {
      const sample = samples.find((each) => each.ciphertext === ciphertext);
      const isDoubtful = this.#plugin.rejectedMs > last.atMs || (sample && rejectersOf(sample).length > 0);
      const maxAgeMs = isDoubtful ? KEY_LIMITS.disputedMs : KEY_LIMITS.verdictMs;
      if (sample === undefined || last.keyId !== keyId || atMs - last.atMs >= maxAgeMs) this.#tried.delete(ciphertext);
    }
    for (const sample of samples.filter(({ ciphertext }) => !this.#tried.has(ciphertext))) {
      this.#isOwnVerified = false;
      this.#tried.set(sample.ciphertext, { seed: await this.#plugin.open(wrappedOf(sample)), atMs, keyId });
    }
    return samples.map((sample) => this.#withVerdict(sample, this.#seedOf(sample)?.seed));
  }

  /**
   * Checks that the plugin can decrypt this master's seed, and otherwise discards the seed and fails. A repaired plugin
   * may keep its key ID. It then decrypts the samples, but not the seed from before the repair.
   */
  async #verify(own: Seed): Promise<void> {
    this.#isOwnVerified ||= (await this.#plugin.open(own.wrapped)) !== undefined;
    if (this.#isOwnVerified) return;
    this.#plugin.discardSeed();
    this.#tried.clear();
    throw createFailure('its key has changed under the same ID');
  }

  async #decide(
    tried: readonly KeySample[],
    { own, masters }: { readonly own: Seed; readonly masters: readonly string[] },
  ): Promise<{ readonly samples: readonly KeySample[]; readonly choice: Choice }> {
    const samples = await this.#dropUnneeded(tried, own);
    const accepted = samples.filter(({ proposer }) => !proposer);
    const [fallback] = accepted.flatMap((sample) => this.#seedOf(sample) ?? []).slice(-1);
    this.#hasAgreed ||= fallback !== undefined;
    const isOwnId = ({ keyId }: KeySample): boolean => keyId === own.wrapped.keyId;
    // An old key that all masters have lost costs its objects, but must not stop the cluster.
    const lacking = samples
      .filter((sample) => this.#seedOf(sample) === undefined)
      .find((sample) => isOwnId(sample) || (!sample.proposer && (readersOf(sample).length > 0 || !this.#hasAgreed)));
    if (lacking !== undefined)
      return { samples, choice: this.#describe(lacking, 'cannot decrypt what was written with') };
    if (accepted.some(isOwnId)) return { samples, choice: own };

    const proposal = samples.find(isOwnId) ?? this.#withVerdict(sampleOf(own.wrapped), own.seed);
    const isOver = this.#proposedMsOf(proposal.ciphertext) >= KEY_LIMITS.proposalMs;
    const isAccepted = accepted.length === 0 || masters.every((name) => proposal.verdicts[name] ?? isOver);
    const next = isAccepted
      ? [...samples.filter((each) => each !== proposal), { ...proposal, proposer: undefined }]
      : [...samples, ...(samples.includes(proposal) ? [] : [{ ...proposal, proposer: this.#master.name }])];
    const choice = isAccepted ? own : (fallback ?? this.#describe(proposal, 'waits for the other masters to try'));
    return { samples: next.slice(-KEY_LIMITS.samples), choice };
  }

  /** Drops the rejected keys that nothing needs, and the proposals that this master no longer makes. */
  async #dropUnneeded(samples: readonly KeySample[], own: Seed): Promise<readonly KeySample[]> {
    const newest = samples.findLast(({ proposer }) => !proposer);
    const isNeeded = async (sample: KeySample): Promise<boolean> => {
      if (sample.proposer !== undefined)
        return (
          sample.proposer !== this.#master.name ||
          (sample.keyId === own.wrapped.keyId && this.#seedOf(sample) !== undefined)
        );
      if (this.#seedOf(sample) !== undefined || (sample === newest && readersOf(sample).length > 0)) return true;
      return this.#usage.isUsed(sample.keyId);
    };
    const needs = await Promise.all(samples.map(isNeeded));
    return samples.filter((_, i) => needs[i]);
  }

  #seedOf(sample: KeySample): Seed | undefined {
    const seed = this.#tried.get(sample.ciphertext)?.seed;
    return seed && { seed, wrapped: wrappedOf(sample) };
  }

  #withVerdict(sample: KeySample, seed: Buffer | undefined): KeySample {
    return { ...sample, verdicts: { ...sample.verdicts, [this.#master.name]: seed !== undefined } };
  }

  #describe({ keyId }: KeySample, predicate: string): string {
    return `KMS plugin ${this.#plugin.name} ${predicate} the key ${JSON.stringify(keyId)}`;
  }
}

async function withdraw({ kv, name }: OwnMaster, providers: readonly string[]): Promise<unknown> {
  const ids = KMS_RECORDS.allIn(await fetchRecords(kv, [KMS_RECORDS], { serializable: true })).keys();
  for (const provider of [...ids].map(decodeURIComponent).filter((each) => !providers.includes(each))) {
    const { record, replace } = await readKmsRecord(kv, provider);
    const others = (await listMasters(kv)).filter((other) => other !== name);
    const rest = restrict(record, others);
    const isEmpty = rest.down.length === 0 && rest.samples.every(({ verdicts }) => Object.keys(verdicts).length === 0);
    if (!(await replace(isEmpty ? undefined : rest))) return AGAIN;
  }
  return undefined;
}

const listMasters = async (kv: KvClient): Promise<readonly string[]> =>
  (await kv.memberList({ linearizable: false }, CALL)).members.map(({ name }) => name);

/** Returns the record without the entries of other masters than these. */
function restrict({ samples, down, question }: KmsRecord, masters: readonly string[]): KmsRecord {
  const isMaster = (name: string): boolean => masters.includes(name);
  return {
    samples: samples
      .filter(({ proposer }) => proposer === undefined || isMaster(proposer))
      .map((sample) => ({ ...sample, verdicts: pick(sample.verdicts, isMaster) })),
    down: down.filter(isMaster),
    question,
  };
}

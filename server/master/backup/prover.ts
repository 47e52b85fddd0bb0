import type { ArchiverStatus } from '../../../backup/write/status.ts';
import { backoffMs } from '../../../base/backoff.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../../io/interfaces.ts';
import { PROOF_LIMITS, type ProofTimes } from './limits.ts';
import {
  BASE_REQUEST,
  PROOF,
  type ProofRecord,
  readBackupRecord,
  type Stored,
  type Verdict,
  writeBackupRecord,
} from './records.ts';
import type { Goal } from './verdict.ts';

/** A master's backup as it is now. */
export interface OwnBackup extends ArchiverStatus {
  readonly intervalMs: number;
}

export interface ProverOptions {
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly name: string;
  readonly times: ProofTimes;
  /** Returns undefined while the backup or its proofs are off. */
  readonly backup: () => OwnBackup | undefined;
  /** Tries a restore. It rejects if this master cannot reach a verdict. */
  readonly drill: (goal: Goal, signal: AbortSignal) => Promise<Verdict>;
}

/** The last proof of the current timeline and key, as one master sees it. */
export interface ProofStatus {
  /** Whether that proof has passed and is recent. */
  readonly isProven: boolean;
  readonly last: (NonNullable<ProofRecord['last']> & { readonly ageMs: number }) | undefined;
}

interface Attempt {
  readonly stop: AbortController;
  /** Set when the drill has ended. */
  result?: Pick<ProofRecord, 'last' | 'obstacle'>;
}

/**
 * Decides when this master proves the backup. Masters claim a proof and publish its result with conditional writes of
 * one record. A master that fails pauses while the others try, so its own trouble is no verdict on the archive.
 */
export class Prover {
  readonly #options: ProverOptions;
  #record: Stored<ProofRecord> | undefined;
  /** When the record changed, and the running and the last proof began, as seen here: other clocks may be wrong. */
  #recordAtMs = 0;
  #claimAtMs = 0;
  #proofAtMs = 0;
  #attempt: Attempt | undefined;
  #dueSinceMs: number | undefined;
  /** The pause after failures. A new subject, or a base that an operator has requested, ends it. */
  #pause = { occasion: '', failures: 0, untilMs: 0 };
  #repairs = 0;

  constructor(options: ProverOptions) {
    this.#options = options;
  }

  /** Returns undefined while proofs are off. */
  status(): ProofStatus | undefined {
    const { backup, clock, times } = this.#options;
    const own = backup();
    if (own === undefined) return undefined;
    const { subject, last } = this.#record?.value ?? {};
    if (last === undefined || subject !== subjectOf(own) || own.repairs > this.#repairs)
      return { isProven: false, last: undefined };
    const ageMs = clock.nowMs() - this.#proofAtMs;
    const isRecent = ageMs <= own.intervalMs + Math.max(own.intervalMs, times.graceMs);
    return { isProven: last.ok && isRecent, last: { ...last, ageMs } };
  }

  /** Whether `tend` has nothing to do until the records or the result of `describe` change. */
  get isAtRest(): boolean {
    const own = this.#options.backup();
    if (own === undefined) return true;
    const { subject, last, prover } = this.#record?.value ?? {};
    return subject === subjectOf(own) && last?.ok === true && prover === undefined && this.#dueSinceMs === undefined;
  }

  /** Returns the state of this master on which the next step depends. */
  describe(): unknown {
    const own = this.#options.backup();
    return own && [subjectOf(own), own.isLeader, own.repairs, own.revision > 0, this.#isOld(own)];
  }

  /** Takes one step. Call it periodically unless `isAtRest`; it does not wait for the drill. Errors: StoreError. */
  async tend(): Promise<void> {
    const { backup, name } = this.#options;
    const record = await this.#observe();
    const own = backup();
    const isCurrent = own !== undefined && record.subject === subjectOf(own);
    if (!isCurrent || record.prover !== name) this.stop();
    if (own?.timelineId === undefined) return;
    // The proof of a chain that was then found broken says nothing about its replacement.
    if (own.isLeader && (!isCurrent || own.repairs > this.#repairs)) return this.#withdraw(own);
    this.#repairs = own.repairs;
    if (this.#attempt !== undefined) await this.#continue(this.#attempt, record);
    else if (isCurrent && (await this.#isTurn(own, record))) await this.#begin(own, record);
  }

  /** Ends a running drill. */
  stop(): void {
    this.#attempt?.stop.abort();
    this.#attempt = undefined;
  }

  async #observe(): Promise<ProofRecord> {
    const { kv, clock } = this.#options;
    const before = this.#record;
    const record = await readBackupRecord(kv, PROOF);
    const { last, prover } = record.value;
    if (record.modRevision !== before?.modRevision) this.#recordAtMs = clock.nowMs();
    if (last !== undefined && last.began !== before?.value.last?.began) {
      const isWitnessed = before !== undefined && before.modRevision >= last.began;
      this.#proofAtMs = isWitnessed ? this.#claimAtMs : clock.nowMs() - Math.abs(clock.wallMs() - last.timeMs);
    }
    if (prover !== before?.value.prover) this.#claimAtMs = clock.nowMs();
    this.#record = record;
    return record.value;
  }

  async #write(value: ProofRecord): Promise<number> {
    const modRevision = this.#record?.modRevision ?? 0;
    const revision = await writeBackupRecord(this.#options.kv, PROOF, { value, modRevision });
    await this.#observe();
    return revision;
  }

  /** Drops the last proof. The next one waits for a pending base, and so does not fail on the chain that it replaces. */
  async #withdraw(own: OwnBackup): Promise<void> {
    if (this.#record?.value.subject?.startsWith(`${own.timelineId} `)) await this.#requestRepair();
    if ((await this.#write({ subject: subjectOf(own) })) > 0) this.#repairs = own.repairs;
  }

  async #requestRepair(): Promise<void> {
    await writeBackupRecord(this.#options.kv, BASE_REQUEST, { value: { isPending: true, isRepair: true } });
  }

  #isOld({ intervalMs }: OwnBackup): boolean {
    return this.#options.clock.nowMs() - this.#proofAtMs >= intervalMs;
  }

  async #isTurn(own: OwnBackup, { subject, last, prover }: ProofRecord): Promise<boolean> {
    const { kv, clock, name, times } = this.#options;
    const base = await readBackupRecord(kv, BASE_REQUEST);
    const occasion = `${subject} ${base.value.isRepair ? 0 : base.modRevision}`;
    if (occasion !== this.#pause.occasion) this.#pause = { occasion, failures: 0, untilMs: 0 };
    const nowMs = clock.nowMs();
    const isDue = last?.ok !== true || last.began < base.modRevision || this.#isOld(own);
    const isFree = (prover ?? name) === name || nowMs - this.#recordAtMs >= times.claimMs;
    this.#dueSinceMs = isDue && own.revision > 0 && !base.value.isPending ? (this.#dueSinceMs ?? nowMs) : undefined;
    if (this.#dueSinceMs === undefined || !isFree || nowMs < this.#pause.untilMs) return false;
    if (!own.isLeader || nowMs - this.#dueSinceMs >= times.leaderMs) return true;
    return (await kv.memberList({ linearizable: false })).members.length === 1;
  }

  async #begin(own: OwnBackup, record: ProofRecord): Promise<void> {
    const { clock, logger, name, times, drill } = this.#options;
    const began = await this.#write({ ...record, prover: name });
    if (began === 0) return;
    const timeMs = Math.round(clock.wallMs());
    const startMs = clock.nowMs();
    const attempt: Attempt = { stop: new AbortController() };
    this.#attempt = attempt;
    const end = (result: NonNullable<Attempt['result']>): void => {
      if (attempt.stop.signal.aborted) return;
      attempt.result = result;
      const isPassed = result.last?.ok === true;
      const failures = isPassed ? 0 : this.#pause.failures + 1;
      const pauseMs = isPassed ? 0 : backoffMs(failures - 1, { firstMs: times.retryMs, longestMs: own.intervalMs });
      this.#pause = { ...this.#pause, failures, untilMs: clock.nowMs() + pauseMs };
      if (isPassed) logger.info({ ...result.last }, 'proved the backup');
      else logger.error({ ...(result.last ?? result) }, 'the backup is not proven');
    };
    drill({ timeline: own.timeline, revision: own.revision }, attempt.stop.signal).then(
      (verdict) => {
        const tookMs = Math.round(clock.nowMs() - startMs);
        end({ last: { ...verdict, master: name, began, timeMs, tookMs }, obstacle: undefined });
      },
      (error: unknown) => end({ obstacle: `${name}: ${messageOf(error)}`.slice(0, PROOF_LIMITS.reasonChars) }),
    );
  }

  async #continue({ result }: Attempt, record: ProofRecord): Promise<void> {
    const { clock, times } = this.#options;
    if (result === undefined) {
      if (clock.nowMs() - this.#recordAtMs >= times.renewMs) await this.#write(record);
      return;
    }
    // The request comes first, so that no other master tries the damaged chain again.
    if (result.last?.ok === false && result.last.isDamage) await this.#requestRepair();
    await this.#write({ ...record, ...result, prover: undefined });
  }
}

const subjectOf = ({ timelineId, keyId }: OwnBackup): string => `${timelineId} ${keyId}`;

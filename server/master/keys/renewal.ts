import { type Ensured, ensureLeaves, type Leaf } from '../state/keys/leaves.ts';

/** The wall clock may jump, as after a suspend, so it is polled rather than waited for. */
const CHECK_MS = 1_000;
/** The members need a few seconds to notice that a date has jumped. */
const DATE_CHECKS = 5;
const RETRY_MS = 60_000;

export interface RenewalOptions {
  /** Called after certificates were replaced on disk. It is retried if it fails. */
  readonly onRenewed: (leaves: readonly Leaf[]) => Promise<void>;
  readonly onError: (error: unknown) => void;
  /** Reports whether the date is known to be wrong. Certificates issued then would be valid for nobody else. */
  readonly isDateWrong?: () => Promise<boolean>;
  readonly wallMs?: () => number;
}

/** Renews certificates before they expire. The returned function stops it and waits for a renewal in progress. */
export function keepRenewed(
  leaves: readonly Leaf[],
  { onRenewed, onError, isDateWrong, wallMs = Date.now }: RenewalOptions,
): () => Promise<void> {
  let quiet: Pick<Ensured, 'fromMs' | 'dueMs'> = { fromMs: 0, dueMs: 0 };
  let unreported: readonly Leaf[] = [];
  let dueChecks = 0;
  let running: Promise<void> | undefined;
  const renew = async (nowMs: number): Promise<void> => {
    try {
      if (isDateWrong !== undefined) {
        dueChecks = (await isDateWrong()) ? 0 : dueChecks + 1;
        if (dueChecks < DATE_CHECKS) return;
        dueChecks = 0;
      }
      const ensured = await ensureLeaves(leaves, { nowMs });
      unreported = [...new Set([...unreported, ...ensured.issued])];
      if (unreported.length > 0) await onRenewed(unreported);
      unreported = [];
      quiet = ensured;
    } catch (error) {
      quiet = { fromMs: nowMs, dueMs: nowMs + RETRY_MS };
      onError(error);
    }
  };
  const timer = setInterval(() => {
    const nowMs = wallMs();
    if (running !== undefined || (quiet.fromMs <= nowMs && nowMs < quiet.dueMs)) return;
    running = renew(nowMs).finally(() => {
      running = undefined;
    });
  }, CHECK_MS).unref();
  return async () => {
    clearInterval(timer);
    await running;
  };
}

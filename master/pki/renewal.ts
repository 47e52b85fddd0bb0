import { type Ensured, ensureLeaves, type Leaf } from './leaves.ts';

/** The wall clock may jump, as after a suspend, so it is polled rather than waited for. */
const CHECK_MS = 1_000;
const RETRY_MS = 60_000;

export interface RenewalOptions {
  /** Called after certificates were replaced on disk. It is retried if it fails. */
  readonly onRenewed: (leaves: readonly Leaf[]) => Promise<void>;
  readonly onError: (error: unknown) => void;
  readonly wallMs?: () => number;
}

/** Renews certificates before they expire. The returned function stops it and waits for a renewal in progress. */
export function keepRenewed(
  leaves: readonly Leaf[],
  { onRenewed, onError, wallMs = Date.now }: RenewalOptions,
): () => Promise<void> {
  let quiet: Pick<Ensured, 'fromMs' | 'dueMs'> = { fromMs: 0, dueMs: 0 };
  let unreported: readonly Leaf[] = [];
  let running: Promise<void> | undefined;
  const renew = async (nowMs: number): Promise<void> => {
    try {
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

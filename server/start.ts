import type { Settings } from '../config/settings.ts';
import { untilAborted } from '../io/timers.ts';
import { Parts } from './parts.ts';

/** Starts the parts of one mode in their processes, and returns what its caller needs of them. */
export type Placement<T> = (settings: Settings, parts: Parts) => Promise<T>;

export interface StartOptions<T> {
  /** The caller passes the placement of its mode, so that its bundle contains no other. */
  readonly placement: Placement<T>;
  /** Interrupts the start. */
  readonly signal?: AbortSignal;
}

/** The started parts. `stop` stops them in the reverse order, and may be called repeatedly. */
export type RunningParts<T> = T & { readonly stop: () => Promise<void> };

/**
 * Starts a server's parts in order. It handles no signals and never ends the process.
 * Errors: those of the parts, or the signal's reason, after all parts that had started have stopped.
 */
export async function startParts<T extends object>(
  settings: Settings,
  { placement, signal }: StartOptions<T>,
): Promise<RunningParts<T>> {
  signal?.throwIfAborted();
  const parts = new Parts();
  const interrupted = signal === undefined ? [] : [untilAborted(signal).then(() => Promise.reject(signal.reason))];
  try {
    return { ...(await Promise.race([placement(settings, parts), ...interrupted])), stop: () => parts.stop() };
  } catch (error) {
    // The cause of the failed start matters more than a failure to stop.
    await parts.stop().catch(() => undefined);
    throw error;
  }
}

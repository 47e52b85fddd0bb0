import type { Settings } from '../config/settings.ts';
import { untilAborted } from '../io/timers.ts';
import { Components } from './components.ts';

/** Starts the components of one mode in their processes, and returns what its caller needs of them. */
export type Placement<T> = (settings: Settings, components: Components) => Promise<T>;

export interface StartOptions<T> {
  /** The caller passes the placement of its mode, so that its bundle contains no other. */
  readonly placement: Placement<T>;
  /** Interrupts the start. */
  readonly signal?: AbortSignal;
}

/** The started components. `stop` stops them in the reverse order, and may be called repeatedly. */
export type RunningComponents<T> = T & { readonly stop: () => Promise<void> };

/**
 * Starts a server's components in order. It handles no signals and never ends the process.
 * Errors: those of the components, or the signal's reason, after all components that had started have stopped.
 */
export async function startComponents<T extends object>(
  settings: Settings,
  { placement, signal }: StartOptions<T>,
): Promise<RunningComponents<T>> {
  signal?.throwIfAborted();
  const components = new Components();
  const interrupted = signal === undefined ? [] : [untilAborted(signal).then(() => Promise.reject(signal.reason))];
  try {
    return {
      ...(await Promise.race([placement(settings, components), ...interrupted])),
      stop: () => components.stop(),
    };
  } catch (error) {
    // The cause of the failed start matters more than a failure to stop.
    await components.stop().catch(() => undefined);
    throw error;
  }
}

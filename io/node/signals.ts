/** The signals that end a command: Ctrl-C, `kill`, and the loss of its terminal. Servers use `shutdown.ts` instead. */
export const INTERRUPTS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Calls `listener` at each of the `INTERRUPTS`, which then do not end the process. Returns a function that undoes this. */
export function onInterrupt(listener: (signal: NodeJS.Signals) => void): () => void {
  for (const name of INTERRUPTS) process.on(name, listener);
  return () => {
    for (const name of INTERRUPTS) process.off(name, listener);
  };
}

/**
 * Runs `work` with a signal that an interrupt aborts with `error`. Further interrupts do not cut its cleanup short,
 * because sudo and npm pass Ctrl-C on, so that it arrives twice. Errors: those of `work`; `error` after an interrupt.
 */
export async function interruptibly(error: Error, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const interruption = new AbortController();
  const stopListening = onInterrupt(() => interruption.abort(error));
  await work(interruption.signal).finally(stopListening);
  interruption.signal.throwIfAborted();
}

/** A part of the page that is shown until another one is. */
export interface View {
  readonly title: string;
  readonly element: HTMLElement;
  /** Called once when the view is shown. Must stop its work when `signal` aborts. */
  run(signal: AbortSignal): void;
}

/**
 * Runs a task repeatedly while the page is visible, waiting `everyMs` between runs; a function gets the duration of the
 * last run. Errors are passed to `failed`.
 */
export function repeat(
  everyMs: number | ((tookMs: number) => number),
  signal: AbortSignal,
  work: () => Promise<void>,
  failed: (error: unknown) => void,
): void {
  const turn = async (): Promise<void> => {
    if (signal.aborted) return;
    const startMs = performance.now();
    if (!document.hidden) await work().catch((error: unknown) => signal.aborted || failed(error));
    setTimeout(() => void turn(), typeof everyMs === 'number' ? everyMs : everyMs(performance.now() - startMs));
  };
  void turn();
}

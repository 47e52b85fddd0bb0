import { setTimeout as pause } from 'node:timers/promises';
import { printable } from '../../base/printable.ts';
import { EXIT } from '../../config/usage-error.ts';
import type { ClusterUsage } from '../../kube-client/usage/merge.ts';
import type { UsageReader } from '../../kube-client/usage/reader.ts';
import { fold, formatUsage, type TopView } from './text.ts';

const CSI = '\u001b[';

export interface LiveOptions {
  readonly first: ClusterUsage;
  readonly view: TopView;
  readonly intervalMs: number;
}

/**
 * Redraws the usage until Ctrl-C, and leaves the last picture on the terminal. It changes no mode of the terminal for
 * longer than one write, so no signal leaves anything to restore.
 */
export async function showLive(reader: UsageReader, { first, view, intervalMs }: LiveOptions): Promise<never> {
  const { stdout } = process;
  let state: ClusterUsage | Error = first;
  let time = new Date();
  const draw = (): void => {
    // A terminal without a size reports 0. The last line is for the cursor.
    const screen = { columns: (stdout.columns || 80) - 1 || 1, rows: Math.max(1, (stdout.rows || 24) - 2) };
    const lines =
      state instanceof Error
        ? fold(printable(`Retrying: ${state.message}.`), screen)
        : formatUsage(state, view, screen);
    const title = `keelson top at ${time.toTimeString().slice(0, 8)}, sorted by ${view.sort}. Ctrl-C ends it.`;
    const text = [title, ...lines.slice(0, screen.rows)].map((line) => `${CSI}2K${line}\n`).join('');
    // Without wrapping, wide characters cannot push the first lines off the screen.
    stdout.write(`${CSI}?7l${CSI}H${text}${CSI}J${CSI}?7h`);
  };
  // Nothing is left to finish, and a request to a frozen server must not delay the end.
  process.once('SIGINT', () => stdout.write(`\r${CSI}K`, () => process.exit(EXIT.ok)));
  stdout.write('\n'.repeat(stdout.rows || 0)); // moves what the terminal shows into its history
  stdout.on('resize', draw);
  for (;;) {
    draw();
    await pause(intervalMs);
    state = await reader.read().catch((error: Error) => error);
    time = new Date();
  }
}

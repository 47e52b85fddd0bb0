import type { Writable } from 'node:stream';
import { encodeEvent, legacyLine } from './event.ts';
import type { LogFile } from './log-file.ts';
import type { AuditSink, OnLoss } from './sink.ts';

/** A destination for lines. */
export type Lines = Pick<LogFile, 'append' | 'close'>;

/** Returns a sink that writes one line per event. */
export const logSink = (
  lines: Lines,
  { format, onLoss }: { readonly format: 'json' | 'legacy'; readonly onLoss: OnLoss },
): AuditSink => ({
  record: async (events) => {
    const written = await Promise.all(
      events.map((event) => {
        const line =
          format === 'json'
            ? Buffer.concat([encodeEvent(event, { isTyped: true }), NEWLINE])
            : Buffer.from(`${legacyLine(event)}\n`);
        return lines.append(line).then(
          () => true,
          (error: unknown) => {
            onLoss('log', error, 1);
            return false;
          },
        );
      }),
    );
    return written.every((one) => one);
  },
  close: () => lines.close(),
});
const NEWLINE = Buffer.from('\n');

/** Lines on standard output, which is not closed. */
export function linesTo(stream: Writable): Lines {
  // A reader that disconnects must not crash the process. Each write reports its own failure.
  stream.on('error', () => undefined);
  return {
    append: (line) =>
      new Promise((resolve, reject) => {
        stream.write(line, (error) => (error ? reject(error) : resolve()));
      }),
    close: async () => undefined,
  };
}

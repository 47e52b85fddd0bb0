import { appendFileSync } from 'node:fs';

const KEPT_CHARACTERS = 4_096;

/**
 * Appends the end of this server's error messages to a file if it fails. envtest discards the output of its servers,
 * so `keelson chaos test` could not otherwise say why one did not start.
 */
export function copyErrorsTo(path: string, server: string): void {
  const { stderr } = process;
  const write = stderr.write.bind(stderr) as (...args: unknown[]) => boolean;
  let text = '';
  const keep = (more: unknown): void => {
    text = (text + String(more)).slice(-KEPT_CHARACTERS);
  };
  stderr.write = (...args: unknown[]): boolean => {
    keep(args[0]);
    return write(...args);
  };
  process.on('uncaughtExceptionMonitor', keep);
  process.once('exit', (code) => {
    if (code === 0 || text === '') return;
    try {
      appendFileSync(path, `${server}: ${text.trim().replaceAll('\n', ' ')}\n`);
    } catch {
      // The command has ended, and has removed the folder.
    }
  });
}

import { spawn } from 'node:child_process';
import { shell } from '../../base/shell-word.ts';
import { ExitError } from '../../config/usage-error.ts';

/** Set for the `keelson up` that `--detach` has started. */
export const DETACHED = 'KEELSON_DETACHED';

const STOP_HINT = 'It runs in the background. To stop it:';

/** Returns the last line of a detached cluster's start, which the command in the foreground waits for. */
export const detachedLine = (dataDir: string): string => `${STOP_HINT} ${shell`keelson down --data-dir ${dataDir}`}\n`;

/**
 * Runs this command again in a session of its own, and shows its output until the cluster is ready. A signal before
 * that stops the cluster. Resolves to the exit code. Errors: ExitError if the process is killed.
 */
export function detach(script: string): Promise<number> {
  const child = spawn(process.execPath, [script, ...process.argv.slice(2)], {
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
    env: { ...process.env, [DETACHED]: '1' },
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => child.kill('SIGTERM'));
  child.stderr.on('data', (bytes: Buffer) => process.stderr.write(bytes));
  return new Promise((resolve, reject) => {
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      process.stdout.write(text);
      output += text;
      if (!output.includes(STOP_HINT) || !output.endsWith('\n')) return;
      child.stdout.destroy();
      child.stderr.destroy();
      child.unref();
      resolve(0);
    });
    child.on('error', reject);
    // Exit code 0 means that it was stopped before it was ready.
    child.on('close', (code, signal) =>
      code === null ? reject(new ExitError(1, `the cluster was ended by ${signal}`)) : resolve(code || 1),
    );
  });
}

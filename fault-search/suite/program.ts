import { execFile } from 'node:child_process';
import { SUITE_LIMITS } from './limits.ts';

/** The result of a short command, such as one of git or go. */
export interface Reply {
  /** Undefined if the program is missing, or was ended at its deadline. */
  readonly code: number | undefined;
  readonly output: string;
  readonly error: string;
}

/** Runs a short command and collects its output. Errors: the signal's reason. */
export async function ask(
  [program = '', ...args]: readonly string[],
  options: { readonly cwd: string; readonly signal?: AbortSignal | undefined },
): Promise<Reply> {
  const limits = { timeout: SUITE_LIMITS.toolMs, maxBuffer: SUITE_LIMITS.toolOutputBytes };
  const reply = await new Promise<Reply>((resolve) => {
    execFile(program, args, { ...options, ...limits }, (failure, output, stderr) => {
      const code = failure === null ? 0 : failure.code;
      const error = stderr.trim() || (failure?.message ?? '');
      resolve({ code: typeof code === 'number' ? code : undefined, output, error });
    });
  });
  options.signal?.throwIfAborted();
  return reply;
}

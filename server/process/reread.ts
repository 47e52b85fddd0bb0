import { messageOf } from '../../base/error-message.ts';
import type { Logger } from './log.ts';

/** The interval at which files are polled. */
const EVERY_MS = 2_000;

/**
 * Reads files periodically, and passes on their contents when they have changed; invalid contents change nothing and
 * are logged once. The returned function stops it. `what` names the files in the log.
 */
export function reread<T>(
  read: () => T,
  use: (value: T) => void,
  to: { readonly logger: Logger; readonly what: string; readonly onFailure?: () => void },
): () => void {
  let seen = textOf(read);
  const check = (): void => {
    const text = textOf(read);
    if (text === seen) return;
    seen = text;
    try {
      use(read());
      to.logger.info({}, `${to.what} have been reloaded`);
    } catch (error) {
      to.onFailure?.();
      const reason = messageOf(error);
      to.logger.warn({ error: reason }, `${to.what} have changed and cannot be used; the old ones remain in use`);
    }
  };
  const timer = setInterval(check, EVERY_MS).unref();
  return () => clearInterval(timer);
}

/** Returns the text of the contents, or of the error, for comparison. */
function textOf(read: () => unknown): string {
  try {
    return JSON.stringify(read());
  } catch (error) {
    return `cannot be read: ${String(error)}`;
  }
}

import { UsageError } from '../config/usage-error.ts';
import { type JoinToken, parseToken, tokenText } from '../server/master/state/token.ts';

/** A token of `keelson setup`. That of a worker is a bootstrap token of Kubernetes with the hash of the CA. */
export interface SetupToken extends JoinToken {
  readonly role: 'master' | 'worker';
  /** The variables for S3, encrypted with a key that only a valid master's token obtains. */
  readonly sealed?: string | undefined;
}

const WORKER = /^keelson-worker\.([0-9a-f]{64})\.([a-z0-9]{6})\.([a-z0-9]{16})$/;

/** Returns the text that users copy. */
export function formatSetupToken(token: SetupToken): string {
  const { role, caHash, id, secret, sealed } = token;
  if (role === 'worker') return `keelson-worker.${caHash}.${id}.${secret}`;
  return tokenText(token) + (sealed === undefined ? '' : `:${sealed}`);
}

/** Parses that text. Errors: UsageError, which never repeats it. */
export function parseSetupToken(text: string): SetupToken {
  const [, caHash, id = '', secret = ''] = WORKER.exec(text.trim()) ?? [];
  if (caHash !== undefined) return { role: 'worker', caHash, id, secret };
  const [first = '', sealed] = text.trim().split(':');
  const token = parseToken(first);
  if (token !== undefined) return { role: 'master', ...token, sealed };
  throw rejectToken('is incomplete, or not one of keelson setup');
}

/** Returns the error for an unusable token. */
export const rejectToken = (problem: string): UsageError =>
  new UsageError(`the token ${problem}; run sudo keelson setup join-commands on a master to get a new one`);

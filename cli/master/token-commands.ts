import { refused } from '../run/cluster-steps.ts';
import { UsageError } from '../usage-error.ts';
import { readAuthorities } from './authorities.ts';
import { pathsOf, requireRecord } from './directory.ts';
import { onStore } from './store-client.ts';
import { createToken, deleteToken, joinCommand, listTokens, parseToken, tokenText } from './token.ts';

/** A token as `keelson token list` shows it. */
export interface ListedToken {
  readonly id: string;
  readonly expires: string;
  readonly expired: boolean;
}

/** Creates a token through the master in `root`. Errors: UsageError, ExitError. */
export async function createFor(
  root: string,
  ttlMs: number,
): Promise<{ readonly id: string; readonly token: string; readonly expires: string; readonly command: string }> {
  const paths = pathsOf(root);
  const { apiUrl } = requireRecord(paths);
  const options = { caPem: readAuthorities(paths)['ca.crt'], nowMs: Date.now(), ttlMs };
  const token = await onStore(root, 'cannot create a token', (kv) => createToken(kv, options));
  const expires = new Date(options.nowMs + ttlMs).toISOString();
  return { id: token.id, token: tokenText(token), expires, command: joinCommand(apiUrl, token) };
}

/** Lists the tokens. Errors: UsageError, ExitError. */
export async function listFor(root: string): Promise<readonly ListedToken[]> {
  const tokens = await onStore(root, 'cannot list the tokens', listTokens);
  return tokens.map(({ id, expiresMs }) => ({
    id,
    expires: new Date(expiresMs).toISOString(),
    expired: expiresMs <= Date.now(),
  }));
}

/** Deletes the token with this id or text, and returns its id. Errors: UsageError, ExitError. */
export async function deleteFor(root: string, which: string): Promise<string> {
  const id = parseToken(which)?.id ?? which;
  if (!/^[0-9a-f]{8}$/.test(id)) throw new UsageError('name a token, or its id as keelson token list shows it');
  if (await onStore(root, 'cannot delete the token', (kv) => deleteToken(kv, id))) return id;
  throw refused(`there is no token ${id}`);
}

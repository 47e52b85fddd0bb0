import { createFailure, UsageError } from '../../../config/usage-error.ts';
import { runAudited } from '../state/audit/queue.ts';
import { listNodeTokens } from '../state/cluster-info.ts';
import { type MasterMachine, requireRecord } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { onStore } from '../state/store-client.ts';
import { createToken, deleteToken, joinCommand, listTokens, NEVER_MS, parseToken, tokenText } from '../state/token.ts';
import { createNodeToken, deleteNodeToken } from './node-token.ts';
import { MIN_CHARS, parsePresharedToken } from './preshared-token.ts';

/** A token as `keelson token list` shows it. */
export interface ListedToken {
  readonly id: string;
  readonly joins: 'master' | 'node';
  /** Undefined for a pre-shared token, and for a node's token that was created by hand without an expiry. */
  readonly expires: string | undefined;
  readonly expired: boolean;
}

/** A new token, and the command that uses it. */
export interface CreatedToken {
  readonly id: string;
  readonly token: string;
  readonly expires: string;
  readonly command: string;
}

/** Creates a token through a master. Errors: UsageError, ExitError. */
export async function createFor(
  machine: MasterMachine,
  wanted: { readonly ttlMs: number; readonly isForNode: boolean; readonly server: string | undefined },
): Promise<CreatedToken> {
  const { apiUrl } = requireRecord(machine);
  const { ttlMs, server } = wanted;
  const options = { caPem: readAuthorities(machine)['ca.crt'], ttlMs };
  const expires = new Date(machine.clock.wallMs() + ttlMs).toISOString();
  const details = { joins: wanted.isForNode ? 'node' : 'master', expires };
  const detailsOf = ({ id }: CreatedToken) => ({ 'token-id': id });
  return runAudited(machine, { verb: 'post', path: 'tokens', details, detailsOf }, async () => {
    if (wanted.isForNode) return { ...(await createNodeToken(machine, { server, expires })), expires };
    const token = await onStore(machine, 'cannot create a token', (kv) => createToken(kv, machine, options));
    return { id: token.id, token: tokenText(token), expires, command: joinCommand(server ?? apiUrl, token) };
  });
}

/** Lists the tokens of masters and of nodes. Errors: UsageError, ExitError. */
export async function listFor(machine: MasterMachine): Promise<readonly ListedToken[]> {
  const masters = await onStore(machine, 'cannot list the tokens', listTokens);
  const nodes = await listNodeTokens(machine);
  const listed = (joins: ListedToken['joins'], id: string, expiresMs: number): ListedToken => ({
    id,
    joins,
    expires: expiresMs < NEVER_MS ? new Date(expiresMs).toISOString() : undefined,
    expired: expiresMs <= machine.clock.wallMs(),
  });
  return [
    ...masters.map(({ id, expiresMs }) => listed('master', id, expiresMs)),
    ...nodes.map(({ id, expiresMs }) => listed('node', id, expiresMs)),
  ];
}

/** Deletes the token with this id or text, and returns its id. Errors: UsageError, ExitError. */
export async function deleteFor(machine: MasterMachine, which: string): Promise<string> {
  const [, nodeId] = /^([a-z0-9]{6})(?:\.[a-z0-9]{16})?$/.exec(which) ?? [];
  const preshared = which.length >= MIN_CHARS ? parsePresharedToken(which, 'the token', machine) : undefined;
  const id = nodeId ?? (parseToken(which) ?? preshared)?.id ?? which;
  if (nodeId === undefined && !/^[0-9a-f]{8}$/.test(id))
    throw new UsageError('name a token, or its id as keelson token list shows it');
  const details = { joins: nodeId === undefined ? 'master' : 'node', 'token-id': id };
  return runAudited(machine, { verb: 'delete', path: 'tokens', details }, async () => {
    const existed =
      nodeId === undefined
        ? await onStore(machine, 'cannot delete the token', (kv) => deleteToken(kv, id))
        : await deleteNodeToken(machine, id);
    if (existed) return id;
    throw createFailure(`there is no token ${id}`);
  });
}

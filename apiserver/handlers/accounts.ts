import type { UserInfo } from '../request.ts';
import type { HandlerDeps, ResourceCall } from './resource-call.ts';

/**
 * Returns the name under which the memory of a user's responses is limited; undefined for system:masters. The service
 * accounts of a namespace have one, because a tenant can create any number of them.
 */
export function accountOf({ name, groups }: UserInfo): string | undefined {
  if (groups.includes('system:masters')) return undefined;
  return /^system:serviceaccount:[^:]+:/.exec(name)?.[0] ?? name;
}

/** The last read of each server, by account and resource. */
const lastReads = new WeakMap<HandlerDeps['registry'], Map<string, Promise<unknown>>>();

/**
 * Runs an account's reads of one resource from the store one at a time, because their size is unknown until they are in
 * memory. The waiting requests keep their seats and deadlines.
 */
export async function readInTurn<T>({ context, definition, deps }: ResourceCall, read: () => Promise<T>): Promise<T> {
  const account = accountOf(context.user);
  if (account === undefined) return read();
  let reads = lastReads.get(deps.registry);
  if (reads === undefined) lastReads.set(deps.registry, (reads = new Map()));
  const key = `${definition.plural}.${definition.group} ${account}`;
  const reading = reads.get(key)?.then(read, read) ?? read();
  reads.set(key, reading);
  try {
    return await reading;
  } finally {
    if (reads.get(key) === reading) reads.delete(key);
  }
}

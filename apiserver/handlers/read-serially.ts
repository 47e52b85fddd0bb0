import { resume } from '../../io/pacer.ts';
import { accountName, isAdministrator } from '../accounts/parties.ts';
import type { HandlerDeps, ResourceCall } from './resource-call.ts';

/** The last read of each server, by account and resource. */
const lastReads = new WeakMap<HandlerDeps['registry'], Map<string, Promise<unknown>>>();

/**
 * Runs an account's reads of one resource from the store one at a time, because their size is unknown until they are in
 * memory. The waiting requests keep their seats and deadlines.
 */
export async function readSerially<T>({ context, definition, deps }: ResourceCall, read: () => Promise<T>): Promise<T> {
  if (isAdministrator(context.user)) return read();
  let reads = lastReads.get(deps.registry);
  if (reads === undefined) lastReads.set(deps.registry, (reads = new Map()));
  const key = `${definition.plural}.${definition.group} ${accountName(context.user)}`;
  const last = reads.get(key);
  const reading = last === undefined ? read() : resume(deps.clock.job?.(), last).then(read, read);
  reads.set(key, reading);
  try {
    return await reading;
  } finally {
    if (reads.get(key) === reading) reads.delete(key);
  }
}

import { join } from 'node:path';
import { type Account, actAs, findAccount } from './account.ts';
import { statusOf, stepsTo } from './files.ts';
import { readUnit, type Unit } from './unit.ts';

/** Entries that a master, a member or an archive creates in its directory. */
const SIGNS = ['master.json', 'pki', 'store', 'FORMAT', 'timelines'];

/** Returns the user of the master's unit, unless that is root. */
export const serviceOf = (unit: Unit | undefined): Account | undefined =>
  unit?.user === undefined ? undefined : findAccount(unit.user, unit);

/** Returns the service's account if it owns a part of the way to a path, and so decides where that leads. */
export const serviceAt = (path: string, service: Account | undefined): Account | undefined =>
  service && stepsTo(path).some((step) => step?.uid === service.uid) ? service : undefined;

/** Returns the account whose data is in a directory, or undefined for root. */
export function ownerOf(directory: string, service: Account | undefined): Account | undefined {
  if (serviceAt(directory, service)) return service;
  const status = stepsTo(directory).at(-1);
  if (status === undefined || status.uid === 0) return undefined;
  // Root may run a server in a user's directory, such as a container's volume.
  const signs = SIGNS.flatMap((name) => statusOf(join(directory, name)) ?? []);
  return signs.length > 0 && signs.every(({ uid }) => uid === 0) ? undefined : findAccount(status.uid, status);
}

/** Runs a synchronous `read` of a data directory as its owner, in a command that needs root for its output. */
export function readAsOwner<T>(directory: string, read: () => T): T {
  const owner = process.getuid?.() === 0 ? ownerOf(directory, serviceOf(readUnit())) : undefined;
  return owner === undefined ? read() : actAs(owner, read);
}

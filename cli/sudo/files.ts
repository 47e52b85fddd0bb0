import {
  chownSync,
  closeSync,
  constants,
  fstatSync,
  lchownSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  type Stats,
  statSync,
} from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { findLent, lendFile } from '../../io/node/lent-files.ts';
import { type Account, isDenied } from './account.ts';

/** Linux's flag for a descriptor that only identifies a file. */
const O_PATH = 0o10_000_000;
const STICKY = 0o1000;
/** The kernel's limit for the links in one path. */
const MAX_LINKS = 40;
/** Deeper than any data directory or pki/. What is below is left alone. */
const MAX_DEPTH = 8;

/** Returns the status of a path without following its last link, or undefined if that fails. */
export function statusOf(path: string): Stats | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}

/** Reports whether this user lacks the permission to enter a directory. */
export function isForbidden(directory: string): boolean {
  try {
    statSync(`${directory}/.`);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/** Returns the status of each directory, link and file on the way to a path. The last is undefined if one is missing. */
export function stepsTo(path: string): readonly (Stats | undefined)[] {
  const steps: Stats[] = [];
  const names = resolve(path).split('/');
  for (let at = '/', links = 0; names.length > 0; ) {
    const next = join(at, names.shift() ?? '');
    const status = statusOf(next);
    if (status === undefined || links > MAX_LINKS) return [...steps, undefined];
    steps.push(status);
    if (status.isSymbolicLink()) {
      const target = readlinkSync(next);
      names.unshift(...target.split('/'));
      if (isAbsolute(target)) at = '/';
      links++;
    } else at = next;
  }
  return steps;
}

/** Reports whether a path exists, and the account can change neither its content nor where it leads. */
export const isOutOfReach = ({ uid, groups }: Account, path: string): boolean =>
  stepsTo(path).every((step) => {
    if (step === undefined || step.uid === uid) return false;
    if (step.isSymbolicLink() || (step.isDirectory() && (step.mode & STICKY) !== 0)) return true;
    return (step.mode & (groups.includes(step.gid) ? 0o020 : 0o002)) === 0;
  });

/** Keeps a file, or a directory's files, readable after this process has become the account. */
export function lend(account: Account, path: string, depth = 0): void {
  const isInherited = /^\/dev\/(?:stdin|fd\/\d+)$/.test(path);
  if (findLent(path) || depth > MAX_DEPTH || !(isInherited || isOutOfReach(account, path))) return;
  const status = stepsTo(path).at(-1);
  if (status?.isSocket()) return;
  const names = status?.isDirectory() ? readdirSync(path).sort() : undefined;
  if (isDenied(account, path)) lendFile(path, { descriptor: openSync(path, 'r'), names });
  for (const name of names ?? []) lend(account, join(path, name), depth + 1);
}

/** Gives root's output, a file or a directory, to the user who ran sudo if it is in a directory of that user. */
export function giveToCaller(output: string): void {
  const folder = stepsTo(dirname(resolve(output))).at(-1);
  const status = statusOf(output);
  if (folder === undefined || String(folder.uid) !== process.env['SUDO_UID'] || status?.uid !== 0) return;
  lchownSync(output, folder.uid, folder.gid);
  if (status.isDirectory()) repairOwners(folder, output);
}

/**
 * Gives root's files in the account's directory back to it, and returns their number. The account may be changing the
 * tree, so each entry is opened relative to its parent, and checked and changed through that descriptor. Links of both
 * kinds and other file systems are skipped.
 */
export function repairOwners({ uid, gid }: Pick<Account, 'uid' | 'gid'>, directory: string): number {
  const visit = (path: string, parent: Stats | undefined, depth: number): number => {
    let descriptor: number | undefined;
    try {
      descriptor = openSync(path, O_PATH | (parent === undefined ? 0 : constants.O_NOFOLLOW));
      const status = fstatSync(descriptor);
      const self = `/proc/self/fd/${descriptor}`;
      if (parent === undefined ? status.uid !== uid : status.dev !== parent.dev) return 0;
      if (!status.isDirectory() && !((status.isFile() || status.isSocket()) && status.nlink === 1)) return 0;
      if (status.uid === 0) chownSync(self, uid, gid);
      const names = status.isDirectory() && depth < MAX_DEPTH ? readdirSync(self) : [];
      return names
        .filter((name) => name !== 'lost+found')
        .reduce((sum, name) => sum + visit(`${self}/${name}`, status, depth + 1), Number(status.uid === 0));
    } catch {
      return 0; // A running master deletes files. The command reports a file that it needs and cannot use.
    } finally {
      if (descriptor !== undefined) closeSync(descriptor);
    }
  };
  return visit(directory, undefined, 0);
}

import { closeSync, constants, openSync } from 'node:fs';
import { userInfo } from 'node:os';

/** A user other than root. */
export interface Account {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  readonly home: string;
}

/** These calls exist on Linux. Node's types lack `initgroups`. */
const posix = process as Required<NodeJS.Process> & { initgroups(user: string, group: number): void };

/**
 * Looks up a user, as root. `gid` is for one without an entry in /etc/passwd. Returns undefined for root, for an unknown
 * name, and in a container where root cannot become that user.
 */
export function findAccount(
  user: string | number,
  { gid = 65_534, groups = [] }: { readonly gid?: number; readonly groups?: readonly (string | number)[] },
): Account | undefined {
  const restore = saveIdentity();
  try {
    posix.seteuid(user);
  } catch {
    return undefined;
  }
  try {
    const uid = posix.geteuid();
    const entry = ownEntry();
    if (uid === 0) return undefined;
    const account = { uid, gid: entry?.gid ?? gid, name: entry?.username ?? String(uid), home: entry?.homedir ?? '/' };
    posix.seteuid(0);
    posix.setegid(account.gid);
    if (entry === undefined) posix.setgroups([]);
    else posix.initgroups(account.name, account.gid);
    posix.setgroups([...posix.getgroups(), ...groups]);
    return { ...account, groups: posix.getgroups() };
  } finally {
    restore();
  }
}

/** Runs `work`, which must be synchronous, with the account's permissions. */
export function actAs<T>({ uid, gid, groups }: Account, work: () => T): T {
  const restore = saveIdentity();
  try {
    posix.setgroups(groups);
    posix.setegid(gid);
    posix.seteuid(uid);
    return work();
  } finally {
    restore();
  }
}

/** Reports whether the account lacks the permission to read a path. */
export function isDenied(account: Account, path: string): boolean {
  try {
    actAs(account, () => closeSync(openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/** Gives up root for good. The kernel then hides this process's memory and descriptors from the account's others. */
export function become({ name, uid, gid, groups, home }: Account): void {
  posix.setgroups(groups);
  posix.setgid(gid);
  posix.setuid(uid);
  Object.assign(process.env, { HOME: home, USER: name, LOGNAME: name });
}

function saveIdentity(): () => void {
  const gid = posix.getegid();
  const groups = posix.getgroups();
  return () => {
    posix.seteuid(0);
    posix.setegid(gid);
    posix.setgroups(groups);
  };
}

function ownEntry(): { readonly username: string; readonly gid: number; readonly homedir: string } | undefined {
  try {
    return userInfo();
  } catch {
    return undefined;
  }
}

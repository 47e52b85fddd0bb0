import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import { sequenceOf } from '../../storage/wal/prologue.ts';
import { isOfMember, listIfFolder, movePaths, removeDirectory, scanDirectory } from './own-files.ts';

/**
 * The file with the hexadecimal member id under which a directory must join its cluster. It applies until a log exists.
 * It makes the member join an existing cluster regardless of its configuration, so its flags need not change.
 */
const REJOIN = 'REJOIN';
/**
 * The file that exists while data is being moved. It has three lines: the id to join under, the name of the directory
 * for the old data, and the WAL directory if it is separate.
 */
const ASIDE = 'ASIDE';

interface Places {
  readonly dataDir: string;
  readonly walDir?: string | undefined;
}

/** Reports whether a name is that of a directory with data that was set aside. */
export const isAsideName = (name: string): boolean => /^damaged-\d+$/.test(name);

/** Returns the id under which an empty data directory must join, if one is recorded. */
export async function rejoinId(disk: Disk, dataDir: string): Promise<bigint | undefined> {
  const path = join(dataDir, REJOIN);
  if (!(await disk.exists(path))) return undefined;
  return idIn(path, utf8Text(await disk.readFile(path)).trim());
}

/**
 * Moves a member's data into a subdirectory of the data directory (which may be a mount point) and records the id to
 * join under. The caller must hold the directory locks. It is idempotent, and if it is interrupted, the next call or
 * start completes it. Returns the new location of the old data, or undefined if it was already moved. Errors:
 * DiskError.
 */
export async function setDirectoryAside(
  disk: Disk,
  { dataDir, walDir }: Places,
  id: bigint,
): Promise<string | undefined> {
  const finished = await finishSettingAside(disk, dataDir);
  if (finished !== undefined) return finished;
  if ((await rejoinId(disk, dataDir).catch(() => undefined)) === id) return undefined;
  const name = freeName([...(await disk.list(dataDir)), ...(walDir === undefined ? [] : await disk.list(walDir))]);
  const note = `${id.toString(16)}\n${name}\n${walDir ?? ''}\n`;
  await disk.writeFileAtomically(join(dataDir, ASIDE), utf8Bytes(note));
  return finishSettingAside(disk, dataDir);
}

/**
 * Completes an interrupted move, or returns undefined if there is none. Errors: DiskError; CORRUPT if ASIDE is
 * malformed.
 */
export async function finishSettingAside(disk: Disk, dataDir: string): Promise<string | undefined> {
  const note = join(dataDir, ASIDE);
  if (!(await disk.exists(note))) return undefined;
  const [id = '', name = '', walDir = ''] = utf8Text(await disk.readFile(note)).split('\n');
  idIn(note, id);
  if (!isAsideName(name)) throw new StoreError('CORRUPT', `${note} should name a directory`);
  if (walDir !== '') await movePaths(disk, await listSegments(disk, walDir), { from: walDir, to: join(walDir, name) });
  const own = (await scanDirectory(disk, dataDir)).filter(isOfMember).flatMap((entry) => entry.own);
  await movePaths(disk, own, { from: dataDir, to: join(dataDir, name) });
  await disk.writeFileAtomically(join(dataDir, REJOIN), utf8Bytes(`${id}\n`));
  await disk.remove(note);
  await disk.syncDirectory(dataDir);
  return join(dataDir, name);
}

/** Deletes the data that was set aside under a name, but no other file in its directories. Errors: DiskError. */
export async function removeAside(disk: Disk, { dataDir, walDir }: Places, name: string): Promise<void> {
  const log = walDir === undefined ? undefined : join(walDir, name);
  if (log !== undefined) await removeSegments(disk, log);
  for (const dir of new Set([log, join(dataDir, name)])) if (dir !== undefined) await removeDirectory(disk, dir);
}

/** Durably deletes the segments of a log, if there are any. Errors: DiskError. */
export async function removeSegments(disk: Disk, dir: string): Promise<void> {
  const segments = await listSegments(disk, dir);
  for (const name of segments) await disk.remove(join(dir, name));
  if (segments.length > 0) await disk.syncDirectory(dir);
}

async function listSegments(disk: Disk, dir: string): Promise<readonly string[]> {
  return ((await listIfFolder(disk, dir)) ?? []).filter((name) => sequenceOf(name) !== undefined);
}

function freeName(taken: readonly string[]): string {
  for (let number = 1; ; number++) if (!taken.includes(`damaged-${number}`)) return `damaged-${number}`;
}

function idIn(path: string, text: string): bigint {
  if (!/^[0-9a-f]{1,16}$/.test(text)) throw new StoreError('CORRUPT', `${path} should hold the id of a member`);
  return BigInt(`0x${text}`);
}

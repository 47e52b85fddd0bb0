import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';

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

/** The names that are moved aside. The log is last, because without it a member would not know that it had one. */
const MOVED = [
  'checkpoint',
  'snapshots',
  'backend',
  'REMOVED',
  'DISPLACED',
  'WAL_DIR',
  'REJOIN',
  'FOUNDING',
  'FORMAT',
  'wal',
] as const;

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
  { dataDir, walDir }: { readonly dataDir: string; readonly walDir: string | undefined },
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
  if (walDir !== '') {
    const segments = (await disk.list(walDir)).filter((each) => each.endsWith('.wal'));
    await moveAll(disk, walDir, { names: segments, to: name });
  }
  await moveAll(disk, dataDir, { names: MOVED, to: name });
  await disk.writeFileAtomically(join(dataDir, REJOIN), utf8Bytes(`${id}\n`));
  await disk.remove(note);
  await disk.syncDirectory(dataDir);
  return join(dataDir, name);
}

async function moveAll(
  disk: Disk,
  dir: string,
  { names, to }: { readonly names: readonly string[]; readonly to: string },
): Promise<void> {
  const aside = join(dir, to);
  await disk.makeDirectory(aside);
  for (const name of names)
    if (await disk.exists(join(dir, name))) await disk.rename(join(dir, name), join(aside, name));
  await disk.syncDirectory(aside);
  await disk.syncDirectory(dir);
}

function freeName(taken: readonly string[]): string {
  for (let number = 1; ; number++) if (!taken.includes(`damaged-${number}`)) return `damaged-${number}`;
}

function idIn(path: string, text: string): bigint {
  if (!/^[0-9a-f]{1,16}$/.test(text)) throw new StoreError('CORRUPT', `${path} should hold the id of a member`);
  return BigInt(`0x${text}`);
}

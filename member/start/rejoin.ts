import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';

/**
 * The member id (hexadecimal) under which a directory is to join its cluster: it stands there until there is a log.
 * With it the member joins as an existing cluster's, whatever its configuration says, so that it can be started the way
 * it always was.
 */
const REJOIN = 'REJOIN';
/**
 * Three lines: the id to join under, the name of the directory that takes the old data, and the log's directory if it
 * lies outside. It is there as long as data is moved.
 */
const ASIDE = 'ASIDE';

/** What is moved out of the way; the log last: without it a member would not know that its directory had one. */
const MOVED = [
  'checkpoint',
  'snapshots',
  'backend',
  'REMOVED',
  'WAL_DIR',
  'REJOIN',
  'FOUNDING',
  'FORMAT',
  'wal',
] as const;

/** The id that an empty data directory is to join under; undefined when nothing says so. */
export async function rejoinId(disk: Disk, dataDir: string): Promise<bigint | undefined> {
  const path = join(dataDir, REJOIN);
  if (!(await disk.exists(path))) return undefined;
  return idIn(path, utf8Text(await disk.readFile(path)).trim());
}

/**
 * Moves the data of a member into a directory beside it, inside the data directory (which may be a mount point), and
 * leaves the id to join under. The caller has locked the directories. Done again it does nothing; interrupted, it is
 * finished by the next start of the member or the next call. Returns where the old data lies; undefined when it was
 * moved before. Errors: DiskError.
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
 * Goes on with a move that was begun; undefined when there is none. Errors: DiskError; CORRUPT when the note of it is
 * none.
 */
export async function finishSettingAside(disk: Disk, dataDir: string): Promise<string | undefined> {
  const note = join(dataDir, ASIDE);
  if (!(await disk.exists(note))) return undefined;
  const [id = '', name = '', walDir = ''] = utf8Text(await disk.readFile(note)).split('\n');
  idIn(note, id);
  if (!/^damaged-\d+$/.test(name)) throw new StoreError('CORRUPT', `${note} should name a directory`);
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

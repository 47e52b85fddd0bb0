import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { MemberConfig } from '../config.ts';

type Place = Pick<MemberConfig, 'dataDir'>;

/**
 * Returns the path of a file that one run leaves for the next. Earlier releases ignore both.
 * - `UPGRADED`: every member caches values (background/older-members.ts).
 * - `DAMAGED`: the backend lacks a row, which the file names.
 */
export function markPath({ dataDir }: Place, name: 'UPGRADED' | 'DAMAGED'): string {
  return `${dataDir}/backend/${name}`;
}

/** Records damage that the next start could not find by reading the rows. Errors: DiskError. */
export function markDamaged(disk: Disk, place: Place, reason: string): Promise<void> {
  return disk.writeFileAtomically(markPath(place, 'DAMAGED'), utf8Bytes(`${reason}\n`));
}

/** Returns the reason that `markDamaged` has recorded, if any. Errors: DiskError. */
export async function recordedDamage(disk: Disk, place: Place): Promise<string | undefined> {
  const path = markPath(place, 'DAMAGED');
  return (await disk.exists(path)) ? utf8Text(await disk.readFile(path)).trim() : undefined;
}

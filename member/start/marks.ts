import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { MemberConfig } from '../config.ts';

type Place = Pick<MemberConfig, 'dataDir'>;

/** Returns the path of the file that names a row which the backend lacks. */
export function damageMarkPath({ dataDir }: Place): string {
  return `${dataDir}/backend/DAMAGED`;
}

/** Records damage that the next start could not find by reading the rows. Errors: DiskError. */
export function markDamaged(disk: Disk, place: Place, reason: string): Promise<void> {
  return disk.writeFileAtomically(damageMarkPath(place), utf8Bytes(`${reason}\n`));
}

/** Returns the reason that `markDamaged` has recorded, if any. Errors: DiskError. */
export async function recordedDamage(disk: Disk, place: Place): Promise<string | undefined> {
  const path = damageMarkPath(place);
  return (await disk.exists(path)) ? utf8Text(await disk.readFile(path)).trim() : undefined;
}

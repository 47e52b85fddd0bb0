import type { MemberId } from '../../base/brand.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';

/** The data directory format that is written. A directory of an earlier one is converted when it is opened. */
export const DIRECTORY_FORMAT = 5;

/** The member that a data directory belongs to. It is written to the head of every log segment. */
export interface MemberMetadata {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
}

export function encodeMetadata({ clusterId, memberId }: MemberMetadata): Uint8Array {
  return utf8Bytes(JSON.stringify({ clusterId: clusterId.toString(16), memberId: memberId.toString(16) }));
}

/** Decodes the metadata. Errors: CORRUPT if it is malformed. */
export function decodeMetadata(bytes: Uint8Array): MemberMetadata {
  const fields = parsed(utf8Text(bytes));
  const clusterId = fields['clusterId'];
  const memberId = fields['memberId'];
  if (typeof clusterId !== 'string' || typeof memberId !== 'string' || !isHex(clusterId) || !isHex(memberId)) {
    throw new StoreError('CORRUPT', 'the log does not say which member it belongs to');
  }
  return { clusterId: BigInt(`0x${clusterId}`), memberId: BigInt(`0x${memberId}`) as MemberId };
}

/** Returns the format of a data directory, or the newest for a new one. Errors: CORRUPT if it is not known. */
export async function readFormat(disk: Disk, dataDir: string): Promise<number> {
  const path = formatPath(dataDir);
  if (!(await disk.exists(path))) return DIRECTORY_FORMAT;
  const text = utf8Text(await disk.readFile(path)).trim();
  for (let format = 1; format <= DIRECTORY_FORMAT; format++) if (text === `keelson ${format}`) return format;
  const known = `keelson 1 to keelson ${DIRECTORY_FORMAT}`;
  throw new StoreError('CORRUPT', `${path} says "${text}"; this version reads ${known}: upgrade this member`);
}

/** Records the newest format, after the directory is created or its backend is converted. */
export async function noteFormat(disk: Disk, dataDir: string): Promise<void> {
  const path = formatPath(dataDir);
  const text = `keelson ${DIRECTORY_FORMAT}\n`;
  if ((await disk.exists(path)) && utf8Text(await disk.readFile(path)) === text) return;
  await disk.writeFileAtomically(path, utf8Bytes(text));
}

/** Records that a new directory gets this version's defaults. */
export const noteDefaults = (disk: Disk, dataDir: string): Promise<void> =>
  disk.writeFileAtomically(`${dataDir}/DEFAULTS`, utf8Bytes('defaults 1\n'));

/** Reports whether a member's directory was created by 0.7.0 or earlier, and so keeps that release's defaults. */
export const hasEarlierDefaults = async (disk: Disk, dataDir: string): Promise<boolean> =>
  !(await disk.exists(`${dataDir}/DEFAULTS`));

function formatPath(dataDir: string): string {
  return `${dataDir}/FORMAT`;
}

function parsed(text: string): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? { ...value } : {};
  } catch {
    return {};
  }
}

function isHex(text: string): boolean {
  return /^[0-9a-f]{1,16}$/.test(text);
}

import type { MemberId } from '../../base/brand.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { BackendForm } from '../../storage/snapshots/backend-forms.ts';

/** The newest data directory format. */
export const DIRECTORY_FORMAT = 5;

/** The readable formats, each with the backend form that it introduced. The format written is configurable. */
const FORMATS: ReadonlyMap<number, BackendForm> = new Map([
  [1, 'plain'],
  [2, 'checked'],
  [3, 'ordered'],
  [4, 'packed'],
  [DIRECTORY_FORMAT, 'apart'],
]);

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

/**
 * Returns the format of a data directory, or `newest` for a new one. Errors: CORRUPT if it is newer than `newest`. A
 * version never reads a newer format; to downgrade, remove the member and add it again.
 */
export async function readFormat(disk: Disk, dataDir: string, newest: number): Promise<number> {
  const path = formatPath(dataDir);
  if (!(await disk.exists(path))) return newest;
  const text = utf8Text(await disk.readFile(path)).trim();
  const known = [...FORMATS.keys()].filter((format) => format <= newest);
  const found = known.find((format) => text === `keelson ${format}`);
  if (found !== undefined) return found;
  const names = known.map((format) => `keelson ${format}`).join(', ');
  throw new StoreError('CORRUPT', `${path} says "${text}"; this version reads ${names}: upgrade this member`);
}

/** Returns the backend form of a new directory in this format. */
export function formOf(format: number): BackendForm {
  return FORMATS.get(format) ?? 'apart';
}

/** Returns the first format that uses this backend form. */
export function formatWith(form: BackendForm): number {
  for (const [format, its] of FORMATS) if (its === form) return format;
  return DIRECTORY_FORMAT;
}

/** Records the directory's format, after it is created or its backend is upgraded. */
export async function noteFormat(disk: Disk, dataDir: string, format: number): Promise<void> {
  const path = formatPath(dataDir);
  const text = `keelson ${format}\n`;
  if ((await disk.exists(path)) && utf8Text(await disk.readFile(path)) === text) return;
  await disk.writeFileAtomically(path, utf8Bytes(text));
}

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

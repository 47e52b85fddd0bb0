import { EMPTY_BYTES, utf8Text } from '../../base/bytes.ts';
import type { Member } from '../../member/member.ts';
import { NO_RECORD, readFounding } from '../../member/start/founding-record.ts';
import type { FrozenView } from '../../storage/backend/backend.ts';
import { freeze } from '../../storage/backend/frozen.ts';
import { META, readApplied } from '../../storage/machine/rows.ts';
import { ORIGIN_ROW, RESTORED_TO_ROW } from '../archive.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

/** Returns the identity of a member's cluster. The id alone is not enough: it derives from the flags. */
export async function clusterOf(member: Member): Promise<string> {
  const { incarnation } = (await readFounding(member.io.disk, member.config.dataDir)) ?? NO_RECORD;
  return `${member.clusterId.toString(16)}-${incarnation.toString(16)}`;
}

/** Returns the id of the timeline from which the member's cluster was restored, if any. */
export async function originOf(member: Member): Promise<string | undefined> {
  const row = await member.replica.writer.backend.get('meta', ORIGIN_ROW);
  return row && utf8Text(row);
}

/** Returns the `restoredTo` of the timelines of the member's cluster. */
export async function restoredToOf(member: Member): Promise<string | undefined> {
  const row = await member.replica.writer.backend.get('meta', RESTORED_TO_ROW);
  return row && utf8Text(row);
}

/** A member's whole state at `index`. The view must be closed. */
export interface OpenState {
  readonly view: FrozenView;
  readonly index: number;
}

/** Opens a view that has everything applied so far. */
export async function openState(member: Member): Promise<OpenState> {
  await member.replica.writer.reached(member.machine.applied);
  const view = await freeze(member.replica.writer.backend);
  try {
    const [row] = await view.scan('meta', { from: META.applied, limit: 1, maxBytes: ARCHIVE_LIMITS.batchBytes });
    return { view, index: readApplied(row?.value ?? EMPTY_BYTES)?.index ?? 0 };
  } catch (error) {
    await view.close();
    throw error;
  }
}

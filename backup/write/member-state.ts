import { EMPTY_BYTES, utf8Text } from '../../base/bytes.ts';
import type { Member } from '../../member/member.ts';
import { NO_RECORD, readFounding } from '../../member/start/founding-record.ts';
import type { BackendView } from '../../storage/backend/backend.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { RESTORE_ORDER } from '../../storage/machine/machine.ts';
import { META, readApplied } from '../../storage/machine/rows.ts';
import { ORIGIN_ROW, RESTORED_TO_ROW, recordOf, type Timeline } from '../archive.ts';
import { encodeRecord, encodeRows, type Mark } from '../format/records.ts';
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
  readonly view: BackendView;
  readonly index: number;
}

/** Opens a view that has everything applied so far. Scanning it yields to clients, and fails if the member stops. */
export async function openState(member: Member): Promise<OpenState> {
  await member.replica.writer.reached(member.machine.applied);
  const view = member.longView(() => member.assertServing());
  try {
    const [row] = await view.scan('meta', { from: META.applied, limit: 1, maxBytes: ARCHIVE_LIMITS.batchBytes });
    return { view, index: readApplied(row?.value ?? EMPTY_BYTES)?.index ?? 0 };
  } catch (error) {
    await view.close();
    throw error;
  }
}

/** Yields the chunks of a base. */
export async function* baseChunks(view: BackendView, mark: Mark, timeline: Timeline): AsyncGenerator<Buffer, void> {
  const bounds = { limit: ARCHIVE_LIMITS.batchRows, maxBytes: ARCHIVE_LIMITS.batchBytes };
  yield encodeRecord({ ...mark, ...recordOf(timeline) });
  for (const space of RESTORE_ORDER)
    for await (const rows of piecesOf(view, space, bounds)) yield encodeRows(space, rows);
}

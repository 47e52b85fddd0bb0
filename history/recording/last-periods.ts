import type { Archive } from '../../backup/archive.ts';
import { keyOf } from '../../backup/mirror-compare.ts';
import { stateAt } from '../../backup/read/restore.ts';
import { utf8Text } from '../../base/bytes.ts';
import { replaySpace } from '../archive/replay-space.ts';
import { type Period, RECORDING_KEY, type Recording } from './format.ts';

/**
 * Returns the unseen periods as of the end of a recording. A state within such a period may not know of it.
 * Errors: ArchiveError, DiskError.
 */
export async function readLastPeriods(archive: Archive): Promise<readonly Period[]> {
  const state = await stateAt(archive, { type: 'latest' }, { space: replaySpace() });
  try {
    const stored = await keyOf(state, RECORDING_KEY);
    return stored === undefined ? [] : (JSON.parse(utf8Text(stored.value)) as Recording).unseen;
  } finally {
    await state.backend.close();
  }
}

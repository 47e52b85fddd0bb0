import { COMMAND_RULES } from '../../../proto/command-rules.ts';
import type { ClusterFormat } from '../../../proto/gen/command.ts';
import { clusterFormatRow } from '../rows.ts';
import type { Effect, State } from '../state.ts';

/** The first cluster format that includes the state hash. */
export const STATE_HASH_FORMAT = COMMAND_RULES.stateHashMark.format;

/** Records that all members understand `format`. The cluster format never decreases, so a lower one is ignored. */
export function applyClusterFormat(state: State, { format }: ClusterFormat): Effect {
  const before = state.clusterFormat;
  if (format > before) {
    state.clusterFormat = format;
    state.rows.push(clusterFormatRow(format));
    // Format 1 has no hash, so all members start the hash at this entry.
    if (before < STATE_HASH_FORMAT && format >= STATE_HASH_FORMAT) state.stateHash.begin();
  }
  return { outcome: { type: 'none' } };
}

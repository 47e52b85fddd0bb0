/** Checks each change of a rotation's record. Only the plan of a restore or recovery writes it in another way. */

import { assert } from '../../../base/assert.ts';
import type { RequestOp } from '../../../proto/gen/etcd.ts';
import type { ClusterState } from '../state/cluster.ts';
import { FINISHED, parseRotation, ROTATION, type Rotation } from '../state/keys/rotation.ts';
import { isUnused, recipientsIn } from './decide.ts';

/**
 * Returns the write that replaces the record in `state`, whose transaction must compare that record. It checks only what
 * changes, so it accepts the records of all releases. Errors: AssertionError.
 */
export function putRotation(state: ClusterState, next: Rotation): RequestOp {
  const { record } = state.rotation;
  if (record?.sealed === next.sealed) assertContinues(state, record, next);
  else assertBegins(state, next);
  const recipients = recipientsIn(state);
  for (const [publicKey, envelope] of Object.entries(next.envelopes ?? {}))
    assert(
      envelope === record?.envelopes?.[publicKey] || recipients.includes(publicKey),
      "only the voters' processes receive a rotation's key",
    );
  return ROTATION.put(next);
}

function assertBegins(state: ClusterState, next: Rotation): void {
  const { phase } = state.rotation;
  assert(
    phase === 'none' || phase === 'complete' || (phase === 'stopped' && isUnused(state)),
    'a rotation replaces only one that is complete, or has stopped unused',
  );
  assert(parseRotation(next).phase === 'trusting', 'a rotation begins with its first stage');
}

function assertContinues({ masters }: ClusterState, before: Rotation, next: Rotation): void {
  assert(next.isComplete !== true || next.stage === FINISHED, 'a rotation is complete only after its last stage');
  const steps = progressOf(next) - progressOf(before);
  assert(steps === 0 || steps === 1, 'a rotation neither goes back nor skips a stage');
  assert(
    steps === 0 ||
      masters.every(({ keysInUse, health }) => keysInUse === before.digests[before.stage] && !health?.problem),
    'a rotation advances only when every voter is ready with its stage',
  );
}

/** Returns a number that grows as a rotation advances. The completion counts as the stage after the last. */
const progressOf = ({ stage, isComplete }: Rotation): number => stage + Number(isComplete === true);

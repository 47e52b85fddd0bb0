import { assert } from '../../base/assert.ts';
import type { RevisionRaise } from '../../proto/gen/command.ts';
import type { Member } from '../member.ts';

/**
 * Raises the store's revision to `revision` and compacts there, which cancels the watchers of all members. It does
 * nothing unless the current revision is below both `revision` and `ifBelow`, so it can be repeated after a timeout.
 * Errors: StoreError.
 */
export async function raiseRevision(member: Member, request: RevisionRaise): Promise<void> {
  assert(
    Number.isSafeInteger(request.revision) && Number.isSafeInteger(request.ifBelow),
    'revisions are safe integers',
  );
  const { outcome } = await member.propose({ case: 'revisionRaise', revisionRaise: request }, member.deadline());
  if (outcome.type === 'error') throw outcome.error;
}

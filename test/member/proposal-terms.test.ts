import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import type { Index, MemberId, Term } from '../../base/brand.ts';
import { type Position, Proposals } from '../../member/clients/proposals.ts';
import { answerPropose, positionsOf, proposeCall } from '../../member/peer-calls.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import { HandClock } from './hand-clock.ts';

const at = (index: number, term: number): Position => ({ index: index as Index, term: term as Term });

/** Returns a follower that has forwarded one command to the leader of term 1. */
async function followerWithCommand() {
  let term = 1 as Term;
  const calls: { readonly term: Term; readonly answer: (positions: readonly Position[]) => void }[] = [];
  const proposals = new Proposals({
    clusterFormat: () => 1,
    clock: new HandClock(),
    maxPending: 10,
    maxApplyGap: 10,
    maxRequestBytes: 1000,
    quotaBytes: 0,
    firstId: 0n,
    leader: () => ({ id: 2n as MemberId, electedMs: 0 }),
    term: () => term,
    isSelf: () => false,
    connectedSinceMs: () => 0,
    applyGap: () => 0,
    append: () => assert.fail('this member does not lead'),
    forward: (_leader, _proposals, options) => new Promise((answer) => calls.push({ term: options.term, answer })),
    onAsking: () => undefined,
    soon: queueMicrotask,
  });
  const deadline = { atMs: 1000, code: 'TIMEOUT', signal: undefined } as const;
  void proposals.propose({ case: 'put', put: { ...EMPTY_PUT_REQUEST, key: 'a' } }, deadline);
  await settled();
  return {
    proposals,
    sentInTerms: () => calls.map((call) => call.term),
    answer(call: number, position: Position): Promise<void> {
      calls[call]?.answer([position]);
      return settled();
    },
    /** Applies an entry that is not the command. */
    applyOther(position: Position): Promise<void> {
      term = position.term;
      proposals.applied({ index: position.index, commandId: 0n } as Applied, term);
      return settled();
    },
  };
}

test('a command in flight is proposed again when an entry of a later term is applied, and only once', async () => {
  const follower = await followerWithCommand();
  await follower.applyOther(at(4, 1));
  assert.deepEqual(follower.sentInTerms(), [1]);
  await follower.applyOther(at(5, 2));
  assert.deepEqual(follower.sentInTerms(), [1, 2]);
  await follower.answer(0, at(6, 1));
  await follower.applyOther(at(6, 2));
  follower.proposals.leaderChanged();
  await settled();
  assert.deepEqual(follower.sentInTerms(), [1, 2]);
});

test('a command that was appended after the end of its term does not wait for its index', async () => {
  const follower = await followerWithCommand();
  await follower.answer(0, at(9, 1));
  await follower.applyOther(at(5, 2));
  assert.deepEqual(follower.sentInTerms(), [1, 2]);
});

test('a command that may be in a snapshot is not proposed again', async () => {
  const follower = await followerWithCommand();
  follower.proposals.skipped(20 as Index);
  await follower.applyOther(at(21, 2));
  assert.deepEqual(follower.sentInTerms(), [1]);
});

test('a leader drops commands that were sent in another term', () => {
  const leader = { term: 3 as Term, append: () => at(7, 3) };
  const rows = [
    [3, at(7, 3)],
    [1, undefined],
  ] as const;
  for (const count of [1, 2])
    for (const [sentTerm, expected] of rows) {
      const commands = Array.from({ length: count }, () => ({ type: 'normal', data: new Uint8Array(1) }) as const);
      const answer = answerPropose(proposeCall(commands, sentTerm as Term), leader);
      assert.deepEqual(positionsOf(answer, count)[0], expected);
    }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '../../base/brand.ts';
import { ClusterFormat } from '../../member/background/cluster-format.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { Machine } from '../../storage/machine/machine.ts';

/** The formats that two peers report to a member of format 4, in a cluster of format 2. 0 is a failed probe. */
const CASES = [
  ['all understand a newer one', true, [[4], [4]], 4],
  ['the lowest counts', true, [[3], [5]], 3],
  ['the own format is the most', true, [[5], [5]], 4],
  ['a peer is not upgraded', true, [[4], [2]], undefined],
  ['a peer has not responded', true, [[4], []], undefined],
  ['a peer may return with another version', true, [[4], [4, 0]], undefined],
  ['this member does not lead', false, [[4], [4]], undefined],
] as const;

for (const [name, isLeader, reports, expected] of CASES)
  test(`the cluster's format ${expected === undefined ? 'stays' : `rises to ${expected}`} if ${name}`, () => {
    const proposed: CommandBody[] = [];
    const format = new ClusterFormat({
      format: 4,
      machine: () => ({ clusterFormat: 2 }) as Machine,
      isLeader: () => isLeader,
      others: () => reports.map((_, i) => ({ ID: BigInt(i) as MemberId })),
      propose: async (body) => proposed.push(body),
    });
    for (const [peer, formats] of reports.entries())
      for (const commandFormat of formats)
        if (commandFormat === 0) format.lost(BigInt(peer));
        else format.heard(BigInt(peer), { commandFormat });
    format.tick();
    format.tick();
    assert.deepEqual(proposed, expected ? [{ case: 'clusterFormat', clusterFormat: { format: expected } }] : []);
  });

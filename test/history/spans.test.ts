import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ObjectStore } from '../../apiserver/store/object-store.ts';
import { RevisionTimes } from '../../apiserver/store/revision-times.ts';
import { Past } from '../../history/past.ts';
import type { ArchivedSpan, Span } from '../../history/span.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

/** The key `k` is created at 5, changed at 15 and 25, deleted at 35, and created again at 55. */
const WRITES = [5, 15, 25, 35, 55].map((revision) => ({
  key: 'k',
  revision,
  value: revision === 35 ? undefined : Buffer.from(String(revision)),
}));

/** Revision N is written at second N. */
function span(source: Span['source'], from: number, to: number, uid = 'ours'): Span {
  const namespace = Buffer.from(JSON.stringify({ kind: 'Namespace', apiVersion: 'v1', metadata: { uid } }));
  return {
    source,
    from,
    to,
    timeOf: (revision) => revision * 1000,
    revisionAt: (timeMs) => (source === 'live' ? undefined : Math.floor(timeMs / 1000)),
    async *read({ key }, at) {
      assert.ok(from <= at && at <= to, `revision ${at} is outside ${from} to ${to}`);
      const found = key === 'k' ? WRITES.findLast(({ revision }) => revision <= at) : { revision: 1, value: namespace };
      if (found?.value !== undefined) yield { key, revision: found.revision, value: found.value };
    },
    async *changes() {
      yield* WRITES.filter(({ revision }) => from < revision && revision <= to);
    },
  };
}

function pastOf(
  ranges: readonly (readonly [from: number, to: number])[],
  { uid, timeline }: { readonly uid?: string; readonly timeline?: number } = {},
): Past {
  const spans = ranges.map(
    ([from, to]): ArchivedSpan => ({
      from,
      to,
      fromMs: from * 1000,
      toMs: to * 1000,
      isOfOtherTimeline: timeline !== undefined,
      open: async () => span('archive', from, to, uid),
    }),
  );
  const past = new Past({
    store: new ObjectStore(new MemoryKv(), { clock: nodeClock }),
    clock: nodeClock,
    signal: new AbortController().signal,
    live: { ...span('live', 50, 60), source: 'live', clusterId: 1n },
    archive: async () => ({ spans: async () => spans }),
    timeline,
  });
  past.usesArchive = true;
  return past;
}

/** Returns each state as `VALUE@LAST_REVISION`. */
async function statesOf(past: Past): Promise<string> {
  const texts: string[] = [];
  for await (const { value, at } of past.states('k')) texts.push(`${value?.value ?? '-'}@${at.revision}`);
  return texts.join(' ');
}

describe('the past as a sequence of spans', () => {
  it('continues from the live history through overlapping spans of the archive', async () => {
    const past = pastOf([
      [1, 20],
      [20, 52],
      [52, 59],
    ]);
    assert.equal(await statesOf(past), '55@60 -@54 -@50 25@34 15@24 15@20 5@14 -@4');
    assert.equal(past.endText(), 'the history is complete');
  });

  it('takes the times from before the start of the API server from the archive', async () => {
    const past = pastOf([[40, 57]]);
    const live = { ...past.live, timeOf: () => undefined };
    const report = (revision: number) => past.reportAfter({ span: live, revision }, { timeMs: 53_000 });
    assert.deepEqual(
      [await report(59), await report(55), await report(52)],
      [{ revision: 59, source: 'live' }, { revision: 55, source: 'live', time: '1970-01-01T00:00:55.000Z' }, undefined],
    );
  });

  it('takes the last known state before a gap', async () => {
    const past = pastOf([
      [17, 17],
      [40, 59],
    ]);
    assert.equal(await statesOf(past), '55@60 -@54 -@50 15@17');
    assert.match(past.limitations().join(), /a gap between revision 17 \(\S+17.000Z\) and revision 40 \(\S+40.000Z\)/);
    assert.equal((await past.locate({ timeMs: 45_500 })).revision, 45);
    await assert.rejects(past.locate({ revision: 30 }), /the archive has \S+17.000Z to \S+17.000Z, \S+40.000Z to/);
  });

  it('does not call a history with gaps complete', async () => {
    const past = pastOf([
      [1, 10],
      [20, 30],
      [40, 59],
    ]);
    await statesOf(past);
    assert.equal(past.endText(), 'the history begins at revision 1');
    assert.match(past.limitations().join(), /has 2 gaps between revision 10 \(\S+\) and revision 40 /);
  });

  it('rejects the archive of another cluster with the same id', async () => {
    await assert.rejects(statesOf(pastOf([[1, 59]], { uid: 'theirs' })), /it belongs to another cluster/);
  });

  it('reads another timeline only if it ends before the live history, and only with permission', async () => {
    const past = pastOf([[17, 30]], { timeline: 1 });
    assert.equal(await statesOf(past), '55@60 -@54 25@30 15@24');
    await assert.rejects(pastOf([[40, 59]]).locate({ revision: 30 }), /before a restore, add --timeline$/);
    past.usesArchive = false;
    await assert.rejects(past.locate({ revision: 55 }), /requires the verb "history"/);
    await assert.rejects(statesOf(pastOf([[1, 52]], { timeline: 1 })), /does not end before the store's history/);
    await assert.rejects(statesOf(pastOf([], { timeline: 1 })), /the archive has no base of it/);
  });

  it('keeps a bounded number of times, and never places a revision too early', () => {
    const times = new RevisionTimes(16);
    for (let revision = 1; revision <= 1000; revision++) times.add(revision, revision * 10);
    assert.deepEqual([times.revisionAt(5), times.revisionAt(9_995), times.timeOf(1000)], [undefined, 999, 10_000]);
    for (let revision = 2; revision <= 1000; revision++) assert.ok((times.timeOf(revision) ?? 0) >= revision * 10);
  });
});

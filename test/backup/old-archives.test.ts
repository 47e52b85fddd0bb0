import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSegment } from '../../backup/format/names.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { memoryBackend } from '../../backup/read/replay-space.ts';
import { fromAnyBase, restoreInto, stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { restoreMachine } from '../../member/start/restore-machine.ts';
import { archiveOn, fixtureKeys, fixtureStore, keysOf } from './kit.ts';

const STATES = ['', 'a=1', 'a=1 b=1', 'a=1 b=1 leased=x', 'a=2 leased=x', 'a=2 c=3 leased=x', 'a=4 c=3 leased=x'];

for (const kind of [1, 2, 3].flatMap((format) => [`format-${format}-plain`, `format-${format}-encrypted`])) {
  const keys = fixtureKeys(kind);

  test(`${kind}: every revision, the leases and the users are restored`, async () => {
    const archive = archiveOn(fixtureStore(kind), keys);
    for (const [i, state] of STATES.entries())
      assert.equal(keysOf((await stateAt(archive, { type: 'revision', revision: i + 1 })).machine), state);
    const { machine } = await stateAt(archive, { type: 'latest' });
    assert.deepEqual(
      machine.leaseIds().map((id) => machine.lease(id)),
      [{ grantedTtlSeconds: 600, keys: ['leased'] }],
    );
    assert.deepEqual(machine.auth.user('alice')?.roles, ['reader']);
    assert.equal(machine.compactRevision, 4);
    const { problems, agreedHashes } = await verifyArchive(archive);
    assert.deepEqual(problems, []);
    assert.ok(agreedHashes > 0);
  });

  test(`${kind}: a restore writes the keys, leases and users, and nothing of the old members`, async () => {
    const [archive, backend] = [archiveOn(fixtureStore(kind), keys), await memoryBackend()];
    const plan = await planRestore(archive, { type: 'latest' });
    const options = { archive, backend, raiseTo: 1000, dropAuth: false };
    const restored = await fromAnyBase(plan, (base) => restoreInto(plan, base, options));
    assert.deepEqual([restored.point.revision, restored.keys, restored.leases], [7, 3, 1]);
    const { machine } = await restoreMachine(backend, {});
    assert.equal(keysOf(machine), STATES.at(-1));
    assert.deepEqual([machine.revision, machine.compactRevision, machine.applied], [1000, 1000, 0]);
    assert.deepEqual([machine.leaseIds().length, machine.members().length], [1, 0]);
    assert.deepEqual(machine.auth.user('alice')?.roles, ['reader']);
  });

  test(`${kind}: verify gives the same result without cached values, or names the limit if the index does not fit`, async () => {
    const archive = archiveOn(fixtureStore(kind), keys);
    const verify = (memoryLimitBytes: number) =>
      verifyArchive(archive, { space: { open: memoryBackend, memoryLimitBytes } });
    assert.deepEqual(await verify(6000), await verifyArchive(archive));
    await assert.rejects(verify(300), /the index of .* the memory limit of 300 B.* The data is unchanged/);
  });

  test(`${kind}: a time gives the last state before it, and a point outside names the range`, async () => {
    const archive = archiveOn(fixtureStore(kind), keys);
    const { timeMs } = (await stateAt(archive, { type: 'revision', revision: 6 })).point;
    assert.equal((await stateAt(archive, { type: 'time', timeMs })).point.revision, 6);
    assert.equal((await stateAt(archive, { type: 'time', timeMs: timeMs - 1 })).point.revision, 5);
    const range = /is not in the archive, which has revision 1 \(.*\) to revision 7 \(/;
    for (const offsetMs of [-3_600_000, 3_600_000])
      await assert.rejects(stateAt(archive, { type: 'time', timeMs: timeMs + offsetMs }), range);
    await assert.rejects(stateAt(archive, { type: 'revision', revision: 8 }), range);
  });

  test(`${kind}: verify names each object that is truncated, corrupted or foreign`, async () => {
    const damages = [
      (object: Buffer) => object.subarray(0, -1),
      (object: Buffer) => Buffer.concat([object.subarray(0, -1), Buffer.of(object.readUInt8(object.length - 1) ^ 1)]),
      () => Buffer.alloc(100, 'not an archive'),
    ];
    for (const [name, object] of fixtureStore(kind).objects) {
      for (const damage of damages) {
        const store = fixtureStore(kind);
        store.objects.set(name, damage(object));
        const { problems } = await verifyArchive(archiveOn(store, keys));
        assert.ok(
          problems.some((problem) => problem.includes(name)),
          `${name}: ${problems}`,
        );
      }
    }
  });

  test(`${kind}: a restore across a lost or damaged segment fails with the latest point before it`, async () => {
    const segments = (await fixtureStore(kind).list('00000001/log/')).flatMap(parseSegment);
    const sixth = segments.findIndex(({ revision }) => revision === 6);
    const [before, lost] = [segments[sixth - 1], segments[sixth]];
    assert.ok(before !== undefined && lost !== undefined);
    const latest = `the latest point that can be restored is revision ${before.revision} `;
    const store = fixtureStore(kind);
    const archive = archiveOn(store, keys);
    store.objects.set(lost.name, Buffer.alloc(0));
    await assert.rejects(stateAt(archive, { type: 'latest' }), new RegExp(`${lost.name} is truncated.*${latest}`));
    store.objects.delete(lost.name);
    const missing = `entries ${lost.first} to ${lost.index} are missing`;
    await assert.rejects(stateAt(archive, { type: 'latest' }), new RegExp(`${missing}.*${latest}`));
    const verified = await verifyArchive(archive);
    assert.match(verified.problems.join(), new RegExp(missing));
    assert.equal(verified.latest?.revision, before.revision);
    await stateAt(archive, { type: 'revision', revision: before.revision });
  });

  test(`${kind}: a lost timeline record is reported and recovered from a base`, async () => {
    const store = fixtureStore(kind);
    store.objects.delete('timelines/00000001');
    const archive = archiveOn(store, keys);
    assert.equal(keysOf((await stateAt(archive, { type: 'latest' })).machine), STATES.at(-1));
    assert.match((await verifyArchive(archive)).problems.join(), /timelines\/00000001 is missing/);
  });
}

test('verify finds a changed value in a segment whose checksums are valid', async () => {
  const store = fixtureStore('format-2-plain');
  const archive = archiveOn(store);
  const [timeline] = await archive.timelines();
  assert.ok(timeline !== undefined);
  const segment = (await archive.segments(timeline, 0)).find(({ revision }) => revision >= 4);
  assert.ok(segment !== undefined);
  const chunks = (await archive.readAll(timeline, segment.name)).map((chunk) =>
    Buffer.from(chunk.toString('latin1').replace('leased', 'lessee'), 'latin1'),
  );
  await store.remove(segment.name);
  await archive.write(timeline, segment.name, chunks);
  const { problems, latest } = await verifyArchive(archive);
  assert.match(problems.join(), new RegExp(`replaying ${segment.name} .* does not give the state that the member`));
  assert.equal(latest?.revision, 3);
});

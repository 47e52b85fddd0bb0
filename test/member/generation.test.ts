import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { judgeSuccessor, QuorumPeriod } from '../../base/quorum-period.ts';
import { SimDisk } from '../../chaos/sim/disk.ts';
import type { MemberGeneration } from '../../member/generation/generation.ts';
import {
  beginGeneration,
  forkGeneration,
  generationToWire,
  UNKNOWN_GENERATION,
  withOutlived,
} from '../../member/generation/generation.ts';
import {
  commonRevision,
  type Observation,
  observationOf,
  type Relation,
  relate,
} from '../../member/generation/relation.ts';
import { keepFounding, NO_RECORD, readFounding } from '../../member/start/founding-record.ts';
import { EMPTY_MEMBER } from '../../proto/gen/etcd.ts';
import { EMPTY_PEER_STATUS } from '../../proto/gen/peer.ts';

const HOUR_MS = 3_600_000;
const NOW_MS = 1000 * HOUR_MS;

interface Cluster {
  readonly clusterId: bigint;
  readonly members: readonly bigint[];
  readonly generation: MemberGeneration;
}

const begin = (clusterId: bigint, hour: number, { isRestored = false } = {}): Cluster => ({
  clusterId,
  members: [1n, 2n, 3n],
  generation: beginGeneration(hour * HOUR_MS, { isRestored }),
});

const force = (parent: Cluster, member: bigint, hour: number): Cluster => ({
  ...parent,
  members: [member],
  generation: forkGeneration(parent.generation, { member, revision: hour, wallMs: hour * HOUR_MS }),
});

/** Returns the cluster's last member, as a machine sees it whose clock differs by `skewMs`. */
function see({ clusterId, members, generation }: Cluster, skewMs = 0): Observation {
  const status = {
    ...EMPTY_PEER_STATUS,
    clusterId,
    memberId: members.at(-1) ?? 0n,
    members: members.map((ID) => ({ ...EMPTY_MEMBER, ID })),
    generation: generationToWire(generation, NOW_MS),
  };
  return observationOf(status, NOW_MS + skewMs) as Observation;
}

const ORIGINAL = begin(7n, 10);
const MIRRORED: Readonly<Record<Relation, Relation>> = {
  same: 'same',
  successor: 'predecessor',
  predecessor: 'successor',
  older: 'newer',
  newer: 'older',
};

test('a recovery or a restore succeeds a cluster, and a founding never does', () => {
  const unrecorded = { ...ORIGINAL, generation: UNKNOWN_GENERATION };
  const grown = { ...force(ORIGINAL, 1n, 20), members: [1n, 4n] };
  const cases: readonly (readonly [own: Cluster, other: Cluster, expected: Relation])[] = [
    [ORIGINAL, force(ORIGINAL, 1n, 20), 'successor'],
    [ORIGINAL, force(ORIGINAL, 1n, 5), 'successor'],
    [force(ORIGINAL, 2n, 20), force(ORIGINAL, 1n, 30), 'successor'],
    [ORIGINAL, begin(8n, 20, { isRestored: true }), 'successor'],
    [begin(8n, 20, { isRestored: true }), force(ORIGINAL, 1n, 30), 'successor'],
    [ORIGINAL, begin(8n, 20), 'newer'],
    [ORIGINAL, force(begin(8n, 20), 1n, 30), 'newer'],
    [begin(8n, 20, { isRestored: true }), begin(9n, 30), 'newer'],
    [unrecorded, begin(8n, 20), 'newer'],
    [unrecorded, ORIGINAL, 'same'],
    [{ ...grown, generation: UNKNOWN_GENERATION }, { ...grown, members: [4n, 1n] }, 'same'],
  ];
  for (const [i, [own, other, expected]] of cases.entries())
    assert.equal(relate(see(own), see(other)), expected, `${i}`);
});

test('two members always agree on the relation of their clusters, whatever their clocks say', () => {
  const prng = new Prng(1);
  const clusters = [
    ORIGINAL,
    { ...begin(5n, 1), generation: UNKNOWN_GENERATION },
    { ...begin(6n, 1), generation: UNKNOWN_GENERATION },
  ];
  for (let id = 10n; id < 60n; id++) {
    const hour = prng.between(11, 30);
    clusters.push(
      prng.chance(0.6) ? force(prng.pick(clusters), id, hour) : begin(id, hour, { isRestored: prng.chance(0.5) }),
    );
  }
  for (const a of clusters)
    for (const b of clusters) {
      const skewMs = prng.between(-5, 5) * HOUR_MS;
      const relation = relate(see(a), see(b));
      assert.equal(relate(see(b, skewMs), see(a, skewMs)), MIRRORED[relation]);
      assert.equal(relation === 'same', a === b);
    }
});

test('two clusters share the revisions up to their first fork', () => {
  const first = force(ORIGINAL, 1n, 20);
  assert.equal(commonRevision(see(ORIGINAL), see(force(first, 1n, 40))), 20);
  assert.equal(commonRevision(see(force(first, 4n, 30)), see(force(first, 1n, 40))), 30);
  assert.equal(commonRevision(see(ORIGINAL), see(begin(8n, 20))), undefined);
});

test('the founding record keeps the generation in lines that any reader can parse', async () => {
  const disk = new SimDisk({ prng: new Prng(1) });
  await disk.makeDirectory('/data');
  const generation = withOutlived(force(begin(7n, 10, { isRestored: true }), 1n, 20).generation, [2n ** 64n - 1n]);
  await keepFounding(disk, '/data', { ...NO_RECORD, generation });
  assert.deepEqual(await readFounding(disk, '/data'), { ...NO_RECORD, generation });
  assert.match(Buffer.from(await disk.readFile('/data/FOUNDING')).toString(), /^(?:\w+(?: [\da-f]{1,16}){1,2}\n)+$/);
});

test('a period outlasts elections and rolling restarts, but no interruption', () => {
  const [first, restarted] = [new QuorumPeriod(15), new QuorumPeriod(15)];
  for (const nowMs of [100, 110, 125]) first.noteLeader(nowMs);
  restarted.adopt(first.agesAt(130) ?? assert.fail(), 5000);
  assert.deepEqual(restarted.at(5010), { sinceMs: 4970, lastMs: 4995 });
  assert.equal(restarted.at(5011), undefined);
  const judge = (beganMs: number, nowMs: number): string => judgeSuccessor(beganMs, first.at(nowMs), { nowMs });
  assert.deepEqual(
    [judge(99, 130), judge(120, 130), judge(128, 130), judge(120, 141)],
    ['stop', 'continue', 'wait', 'stop'],
  );
});

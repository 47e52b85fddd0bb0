import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { createMemoryDisk } from '../../io/memory/disk.ts';
import type { MemberConfig } from '../../member/config.ts';
import { forkLineage, lineageToWire, UNKNOWN_LINEAGE } from '../../member/lineage/lineage.ts';
import { type Sighting, sightingOf } from '../../member/lineage/relation.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { EMPTY_PEER_STANDING, type PeerStanding } from '../../proto/gen/peer.ts';
import { decide, type Peer, type Situation } from '../../server/declared/decide.ts';
import { inspectDirectory, prepareToJoin } from '../../server/declared/directory.ts';
import { describeDisplaced } from '../../server/declared/displacement.ts';

const urlOf = (name: string): string => `http://${name}:2380`;
const declare = (...names: readonly string[]) => names.map((name) => ({ name, peerUrls: [urlOf(name)] }));
const entry = (name: string, changes: Partial<Member> = {}): Member => ({
  ID: 1n,
  name,
  peerURLs: [urlOf(name)],
  clientURLs: [],
  isLearner: false,
  ...changes,
});
const peer = (name: string, standing: Partial<PeerStanding>): Peer => ({
  name,
  url: urlOf(name),
  standing: { ...EMPTY_PEER_STANDING, ...standing },
});
const blank = (name: string, clusterId = 7n): Peer => peer(name, { isBlank: true, clusterId });
const running = (name: string, standing: Partial<PeerStanding> = {}): Peer =>
  peer(name, { memberId: 2n, clusterId: 7n, ...standing });
const absent = (name: string): Peer => ({ name, url: urlOf(name), failure: 'refused', silence: 'stopped' });

const CONFIG: MemberConfig = {
  name: 'a',
  dataDir: '/data',
  listenPeerAddresses: [],
  advertisePeerUrls: [urlOf('a')],
  advertiseClientUrls: [],
  initialCluster: declare('a', 'b', 'c'),
  initialClusterState: 'new',
  initialClusterToken: 'token',
  serverVersion: '3.6.0',
};
const EXISTING = { ...CONFIG, initialClusterState: 'existing' } as const;
const ALL_EMPTY: Situation = {
  config: CONFIG,
  directory: { type: 'empty' },
  peers: [blank('b'), blank('c')],
  quorum: undefined,
  beginning: { type: 'found', clusterId: 7n },
};
const REMOVED = { type: 'unusable', reason: 'removed' } as const;
const FOUNDER = { type: 'empty', founder: { directory: 5n, clusterId: 7n } } as const;
const quorum = (...members: readonly Member[]) => ({ url: urlOf('b'), members });
const founded = (directory: bigint): Peer => running('b', { founders: [{ member: 1n, directory }] });
const added = running('b', { members: [entry('a', { name: '' })] });

/** The expectation is a step, or the reason to wait. */
const CASES: readonly (readonly [string, Partial<Situation>, string | RegExp])[] = [
  ['all are empty', {}, 'found'],
  ['all are empty, before the archive is read', { beginning: undefined }, 'read-archive'],
  ['all agree on a restore', { beginning: { type: 'restore', clusterId: 7n } }, 'restore'],
  ['the archive forbids it', { beginning: { type: 'rejected', reason: 'it has data' } }, /but it has data$/],
  ['one has not read the archive', { peers: [blank('b'), blank('c', 0n)] }, /waiting for c to decide/],
  ['one has another plan', { peers: [blank('b', 8n), blank('c')] }, /differ on b$/],
  [
    'one has a restored snapshot',
    { peers: [running('b', { isBlank: true, clusterId: 8n }), blank('c')] },
    /restored for b,/,
  ],
  ['one does not respond', { peers: [blank('b'), absent('c')] }, /b is empty; c does not respond: refused/],
  ['one has data', { peers: [blank('b'), running('c')] }, /no quorum without this member/],
  ['one has removed data', { peers: [blank('b'), peer('c', {})] }, /c has old data and waits too/],
  ['the flags exclude a new cluster', { config: EXISTING }, /no cluster responds/],
  ['its own data is removed', { directory: REMOVED }, /^removed; to rejoin, it needs a quorum/],
  ['the others have a quorum', { quorum: quorum(entry('a')), beginning: undefined }, 'join'],
  ['it was removed, and is declared', { directory: REMOVED, quorum: quorum() }, 'join'],
  ['its own learner is left over', { quorum: quorum(entry('a', { isLearner: true })) }, 'join'],
  ['another one is joining', { quorum: quorum(entry('c', { isLearner: true })) }, /c is still a learner/],
  ['it is not declared', { config: { ...CONFIG, initialCluster: declare('b') }, quorum: quorum() }, /not a declared/],
  ['it has another URL', { config: { ...CONFIG, advertisePeerUrls: [urlOf('x')] } }, /but has http:\/\/x:2380/],
  ['the founding lists its directory', { directory: FOUNDER, peers: [founded(5n), absent('c')] }, 'start'],
  ['the founding lists an earlier one', { directory: FOUNDER, peers: [founded(6n), absent('c')] }, /no quorum/],
  ['it was added by hand', { config: EXISTING, peers: [added] }, 'start'],
];

for (const [name, changes, expected] of CASES)
  test(`a declared member decides: ${name}`, () => {
    const decision = decide({ ...ALL_EMPTY, ...changes });
    if (typeof expected === 'string') assert.equal(decision.type, expected);
    else assert.match(decision.type === 'wait' ? decision.reason : decision.type, expected);
  });

test('a member that joins names the voters without which the cluster rejects it', () => {
  const obstacleOf = (peers: readonly Peer[], ...others: readonly string[]) => {
    const members = [...peers.map(({ name }) => name), ...others].map((name) => entry(name));
    const decision = decide({ ...ALL_EMPTY, peers: [...peers, absent('new')], quorum: quorum(...members) });
    assert.equal(decision.type, 'join');
    return decision.obstacle;
  };
  const two = [running('b'), running('c')];
  const rule = 'the cluster admits a member only while 3 of its 3 voters run';
  assert.equal(obstacleOf([...two, absent('d')]), `${rule} (d does not respond: refused)`);
  assert.equal(obstacleOf([...two, blank('d')]), `${rule} (d is empty)`);
  assert.equal(obstacleOf([...two, running('d')]), undefined);
  assert.equal(obstacleOf([...two, running('d'), absent('e')], 'a'), undefined);
});

test('no cluster begins unless every declared member is blank and has the same plan', () => {
  const others = (name: string) =>
    fc.constantFrom(blank(name), blank(name), blank(name, 8n), running(name), peer(name, {}), absent(name));
  const situations = fc.record({
    config: fc.constantFrom(CONFIG, CONFIG, EXISTING),
    directory: fc.constantFrom(ALL_EMPTY.directory, FOUNDER, REMOVED),
    peers: fc.tuple(others('b'), others('c')),
    quorum: fc.constant(undefined),
    beginning: fc.constantFrom(ALL_EMPTY.beginning, { type: 'restore', clusterId: 7n } as const),
  });
  const property = fc.property(situations, (situation) => {
    const isSafe =
      situation.config === CONFIG &&
      situation.directory !== REMOVED &&
      situation.peers.every(({ standing }) => standing?.isBlank === true && standing.clusterId === 7n);
    assert.equal(decide(situation).type, isSafe ? situation.beginning?.type : 'wait');
  });
  fc.assert(property, { numRuns: 1000 });
});

test('only the latest data that was set aside stays, even after a join without data', async () => {
  const disk = createMemoryDisk();
  const fill = async (text: string): Promise<void> => {
    await disk.makeDirectory('/data/backend');
    await disk.writeFileAtomically('/data/backend/rows', utf8Bytes(text));
  };
  await fill('first');
  assert.equal(await prepareToJoin(disk, CONFIG, 1n), '/data/damaged-1');
  await fill('second');
  assert.equal(await prepareToJoin(disk, CONFIG, 2n), '/data/damaged-2');
  assert.equal(await prepareToJoin(disk, CONFIG, 3n), undefined);
  assert.deepEqual((await disk.list('/data')).toSorted(), ['REJOIN', 'damaged-2']);
  assert.equal(utf8Text(await disk.readFile('/data/damaged-2/backend/rows')), 'second');
  assert.deepEqual(await inspectDirectory(disk, CONFIG), { type: 'member' });
});

test('the advice to keep waiting data never empties a volume that has it', () => {
  const members = ['a', 'b', 'c'].map((name, i) => entry(name, { ID: BigInt(i + 1) }));
  const lineage = lineageToWire(forkLineage(UNKNOWN_LINEAGE, { member: 1n, revision: 5, wallMs: 1000 }), 2000);
  const grown = members.map((member) => (member.name === 'a' ? member : { ...member, ID: member.ID + 10n }));
  const seen = (name: string, standing: Partial<PeerStanding>): Peer => {
    const found = running(name, standing);
    return { ...found, sighting: sightingOf(found.standing as PeerStanding, 2000) };
  };
  const [own, mate] = [seen('b', { members }), seen('c', { members, memberId: 0n, displacedId: 3n })];
  const rival = seen('a', { members: grown, memberId: 1n, lineage });
  const pair = { own: own.sighting as Sighting, rival: rival.sighting as Sighting };
  const advice = describeDisplaced(pair, [rival, mate], ['a', 'b', 'c']);
  assert.match(advice, /no quorum now; see the log of a\. To keep this data instead, start a with empty volumes/);
  assert.match(advice, /start b with an empty volume, which gives up all writes after revision 5 in the cluster of b/);
});

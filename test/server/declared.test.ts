import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { MemberConfig } from '../../member/config.ts';
import { forkGeneration, generationToWire, UNKNOWN_GENERATION } from '../../member/generation/generation.ts';
import { type Observation, observationOf } from '../../member/generation/relation.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { EMPTY_PEER_STATUS, type PeerStatus } from '../../proto/gen/peer.ts';
import { decide, describeSilent, type Peer, type StartState } from '../../server/declared/decide.ts';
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
const peer = (name: string, status: Partial<PeerStatus>): Peer => ({
  name,
  url: urlOf(name),
  status: { ...EMPTY_PEER_STATUS, ...status },
});
const empty = (name: string, clusterId = 7n): Peer => peer(name, { isEmpty: true, clusterId });
const running = (name: string, status: Partial<PeerStatus> = {}): Peer =>
  peer(name, { memberId: 2n, clusterId: 7n, ...status });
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
const ALL_EMPTY: StartState = {
  config: CONFIG,
  directory: { type: 'empty' },
  peers: [empty('b'), empty('c')],
  quorum: undefined,
  bootstrap: { type: 'found', clusterId: 7n },
};
const REMOVED = { type: 'unusable', reason: 'removed' } as const;
const FOUNDER = { type: 'empty', founder: { directory: 5n, clusterId: 7n } } as const;
const quorum = (...members: readonly Member[]) => ({ url: urlOf('b'), members });
const founded = (directory: bigint): Peer => running('b', { founders: [{ member: 1n, directory }] });
const added = running('b', { members: [entry('a', { name: '' })] });

/** The expectation is a step, or the reason to wait. */
const CASES: readonly (readonly [string, Partial<StartState>, string | RegExp])[] = [
  ['all are empty', {}, 'found'],
  ['all are empty, before the archive is read', { bootstrap: undefined }, 'read-archive'],
  ['all agree on a restore', { bootstrap: { type: 'restore', clusterId: 7n } }, 'restore'],
  ['the archive forbids it', { bootstrap: { type: 'rejected', reason: 'it has data' } }, /but it has data$/],
  ['one has not read the archive', { peers: [empty('b'), empty('c', 0n)] }, /waiting for c to decide/],
  ['one has another plan', { peers: [empty('b', 8n), empty('c')] }, /differ on b$/],
  [
    'one has a restored snapshot',
    { peers: [running('b', { isEmpty: true, clusterId: 8n }), empty('c')] },
    /restored for b,/,
  ],
  ['one does not respond', { peers: [empty('b'), absent('c')] }, /b is empty; c does not respond: refused/],
  ['one has data', { peers: [empty('b'), running('c')] }, /no quorum without this member/],
  ['one has removed data', { peers: [empty('b'), peer('c', {})] }, /c has old data and waits too/],
  ['the flags exclude a new cluster', { config: EXISTING }, /no cluster responds/],
  ['its own data is removed', { directory: REMOVED }, /^removed; to rejoin, it needs a quorum/],
  ['the others have a quorum', { quorum: quorum(entry('a')), bootstrap: undefined }, 'join'],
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

test('no cluster begins unless every declared member is blank and has the same plan', () => {
  const others = (name: string) =>
    fc.constantFrom(empty(name), empty(name), empty(name, 8n), running(name), peer(name, {}), absent(name));
  const states = fc.record({
    config: fc.constantFrom(CONFIG, CONFIG, EXISTING),
    directory: fc.constantFrom(ALL_EMPTY.directory, FOUNDER, REMOVED),
    peers: fc.tuple(others('b'), others('c')),
    quorum: fc.constant(undefined),
    bootstrap: fc.constantFrom(ALL_EMPTY.bootstrap, { type: 'restore', clusterId: 7n } as const),
  });
  const property = fc.property(states, (state) => {
    const isSafe =
      state.config === CONFIG &&
      state.directory !== REMOVED &&
      state.peers.every(({ status }) => status?.isEmpty === true && status.clusterId === 7n);
    assert.equal(decide(state).type, isSafe ? state.bootstrap?.type : 'wait');
  });
  fc.assert(property, { numRuns: 1000 });
});

test('a member that cannot join names the voter that is down, and the one that has moved', () => {
  const voters = [entry('b', { ID: 2n, peerURLs: [urlOf('old')] }), entry('c', { ID: 0xcn })];
  assert.match(
    describeSilent(voters, [running('b'), absent('c')]),
    /outdated peer URL http:\/\/old:2380.* member update 2 --peer-urls=http:\/\/b:2380; the voter c .* member remove c$/,
  );
});

test('the advice to keep waiting data never empties a volume that has it', () => {
  const members = ['a', 'b', 'c'].map((name, i) => entry(name, { ID: BigInt(i + 1) }));
  const generation = generationToWire(
    forkGeneration(UNKNOWN_GENERATION, { member: 1n, revision: 5, wallMs: 1000 }),
    2000,
  );
  const grown = members.map((member) => (member.name === 'a' ? member : { ...member, ID: member.ID + 10n }));
  const seen = (name: string, status: Partial<PeerStatus>): Peer => {
    const found = running(name, status);
    return { ...found, observation: observationOf(found.status as PeerStatus, 2000) };
  };
  const [own, mate] = [seen('b', { members }), seen('c', { members, memberId: 0n, displacedId: 3n })];
  const foreign = seen('a', { members: grown, memberId: 1n, generation });
  const pair = { own: own.observation as Observation, foreign: foreign.observation as Observation };
  const advice = describeDisplaced(pair, [foreign, mate], ['a', 'b', 'c']);
  assert.match(advice, /no quorum now; see the log of a\. To keep this data instead, start a with empty volumes/);
  assert.match(advice, /start b with an empty volume, which gives up all writes after revision 5 in the cluster of b/);
});

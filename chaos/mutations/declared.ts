import { type Edit, type Mutation, planted } from './mutation.ts';

const plant = (name: string, bug: { readonly story: string } & Edit): Mutation =>
  planted(`declared-${name}`, { ...bug, profile: 'declared' });

/** The enumeration tries one length after the other, unless a script names a longer sequence. */
const plantInSequences = (name: string, bug: Pick<Mutation, 'story' | 'script'> & Edit): Mutation => ({
  ...planted(`sequences-${name}`, { ...bug, profile: 'sequences' }),
  ...(bug.script && { script: bug.script }),
});

/** Planted bugs in the start of declared members. */
export const DECLARED_MUTATIONS: readonly Mutation[] = [
  plant('founds-beside-archive', {
    story: 'empty members found a new cluster although the archive has data',
    file: 'server/declared/bootstrap.js',
    find: 'timelines.length === 0',
    replace: 'true',
  }),
  plant('restores-twice', {
    story: 'a restore that was left in the values is done again',
    file: 'server/declared/bootstrap.js',
    find: 'timeline.restoredTo === restoredTo',
    replace: 'false',
  }),
  plant('serves-before-authentication', {
    story: 'a new member serves clients before it has enabled authentication',
    file: 'server/declared/supervisor.js',
    find: 'member.machine.auth.enabled',
    replace: 'true',
  }),
  plant('joins-undeclared', {
    story: 'a Pod that kubectl has added beyond the declared members joins',
    file: 'server/declared/decide.js',
    find: 'config.initialCluster.find(({ name }) => name === config.name)',
    replace: '({ peerUrls: config.advertisePeerUrls })',
  }),
  plantInSequences('shrink-asks-only-kept', {
    story: 'the Job passes because the member that stays is pending, and the majority is stopped',
    file: 'server/declared/shrink.js',
    find: 'strays.length > 0',
    replace: 'false',
  }),
  plantInSequences('timeout-counts-as-stopped', {
    story: 'the Job passes although its packets are dropped',
    file: 'server/declared/peers.js',
    find: 'code === "REFUSED"',
    replace: 'code !== "TLS"',
  }),
  plantInSequences('founding-displaces-data', {
    story: 'a newly founded cluster stays ready when the older data returns',
    file: 'server/declared/other-clusters.js',
    find: 'foreign.status.leader !== 0n',
    replace: 'false',
  }),
  plantInSequences('old-majority-returns', {
    story: 'a majority that returns after a recovery serves beside the recovered member',
    file: 'server/declared/other-clusters.js',
    find: 'verdict === "stop"',
    replace: 'false',
  }),
  plantInSequences('forced-member-continues', {
    story: 'a forced member stays ready beside a majority that ran throughout',
    file: 'server/declared/other-clusters.js',
    find: 'foreign.generation.outlived.includes(generationIdOf(own))',
    replace: 'false',
  }),
  plantInSequences('advice-omits-undeclared', {
    story: 'the advice to recover does not mention the undeclared voters that still have data',
    file: 'server/declared/recovery.js',
    find: 'peers.slice(others.length)',
    replace: '[]',
  }),
  plantInSequences('unused-restore-acts-later', {
    story: 'a request to restore that found the cluster running acts after a later loss',
    file: 'server/declared/bootstrap.js',
    find: 'outdated.includes(restoredTo)',
    replace: 'false',
  }),
  plantInSequences('displaced-member-rejoins', {
    story: 'a member takes a recovery for its removal, and gives up its data by itself',
    script: 'install,replicas-0,lose-1,replicas-2,advice-2',
    file: 'member/peers/removal-reports.js',
    find: 'config.isDeclared === true',
    replace: 'false',
  }),
];

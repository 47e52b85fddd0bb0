import { type Mutation, plantedInLife } from './mutation.ts';

const plant = plantedInLife('generations');

/** Planted bugs in the protocol between generations. */
export const GENERATION_MUTATIONS: readonly Mutation[] = [
  plant('trial-stops-original', {
    story: 'a cluster fences itself for a restore that began while it ran',
    procedures: ['trial-restore'],
    file: 'base/quorum-period.js',
    find: 'beganMs < period.sinceMs',
    replace: 'true',
  }),
  plant('start-ignores-archive', {
    story: 'an old master serves although the archive names its successor',
    procedures: ['old-masters-return'],
    file: 'server/master/generation/start.js',
    find: 'host.scout.readArchive()',
    replace: 'undefined',
  }),
  plant('forgets-successor', {
    story: 'a master that has fenced itself serves again once it cannot reach its successor',
    procedures: ['old-masters-return'],
    file: 'server/master/generation/start.js',
    find: '[...marked, ...survey.known]',
    replace: 'survey.known',
  }),
  plant('reuses-revisions', {
    story: 'a generation continues with the revisions of its data',
    procedures: ['restore'],
    file: 'server/master/recovery/commit.js',
    find: 'Math.ceil((point.storeRevision + revision) / 2)',
    replace: '0',
  }),
  plant('successor-stays-silent', {
    story: 'a successor does not announce itself to the old masters',
    procedures: ['old-masters-return'],
    file: 'server/master/generation/guard.js',
    find: 'generation.id !== own.id && hasQuorum',
    replace: 'false',
  }),
];

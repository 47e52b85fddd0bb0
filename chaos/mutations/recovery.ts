import { type Mutation, plantedInLife } from './mutation.ts';

const plant = plantedInLife('recovery');

/** Planted bugs that only a mistaken operator or a lost dependency reveals. */
export const RECOVERY_MUTATIONS: readonly Mutation[] = [
  plant('minority-stops-majority', {
    story: "a member that has a quorum obeys one peer's report of its removal",
    procedures: ['recover-minority'],
    file: 'member/peers/removal-reports.js',
    find: '!this.#canHaveQuorum()',
    replace: 'true',
  }),
  plant('ignores-running-cluster', {
    story: 'a master is recovered although its cluster still writes to the archive',
    procedures: ['recover-minority'],
    file: 'server/master/recovery/archive-checks.js',
    find: '!(await archive.timelines()).some(includes)',
    replace: 'true',
  }),
  plant('commands-reach-minority', {
    story: "the majority's commands also use the master that was recovered",
    procedures: ['recover-minority'],
    file: 'server/master/run/generation.js',
    find: 'urls.length > 0',
    replace: 'false',
  }),
  plant('destroys-volume', {
    story: 'a restore brings back the policy with which a rescued volume is destroyed',
    procedures: ['rescue-volume', 'restore'],
    file: 'server/master/recovery/commit.js',
    find: 'forecast?.keptVolumes',
    replace: 'undefined',
  }),
  plant('left-archive-is-silent', {
    story: 'an archive that the cluster has left does not say so',
    procedures: ['move-archive'],
    file: 'server/master/backup/departure.js',
    find: 'url === void 0',
    replace: 'true',
  }),
  plant('drops-late-settings', {
    story: 'the settings in an archive that returns after a restore are not applied',
    procedures: ['restore-without-archive'],
    file: 'server/master/recovery/late-settings.js',
    find: 'names.length === 0',
    replace: 'true',
  }),
  plant('advice-does-not-run', {
    story: 'the status prints a command with a flag that does not exist',
    procedures: ['trial-restore'],
    file: 'server/master/status/conflict.js',
    find: 'backup remove --timeline',
    replace: 'backup remove --number',
  }),
  plant('slow-archive-counts-as-silent', {
    story: 'a recovery gives up on an archive that answers slowly, and continues',
    script: 'mistaken-recoveries',
    file: 'server/master/recovery/archive-checks.js',
    find: 'timeoutMs: responseMs',
    replace: 'timeoutMs: 5e3',
  }),
  plant('start-repeats-no-check', {
    story: 'a start finishes an interrupted recovery although the other masters respond',
    script: 'mistaken-recoveries',
    file: 'server/master/recovery/begin.js',
    find: 'await assertStillAlone(master, member)',
    replace: 'await Promise.resolve()',
  }),
  plant('resume-ignores-sibling', {
    story: 'after a recovery on both sides, the advised resume finds nothing to do',
    script: 'mistaken-recoveries',
    file: 'server/master/state/generation/generation.js',
    find: 'other.id !== own.id && !supersedes(own, other)',
    replace: 'supersedes(other, own)',
  }),
  plant('balancer-leaves-majority', {
    story: 'a balancer follows a recovered master away from a majority that ran throughout',
    procedures: ['recover-minority'],
    file: 'server/balance/generations.js',
    find: 'outlasts(each, later)',
    replace: 'false',
  }),
  plant('balancer-returns-to-old-masters', {
    story: 'a balancer uses old masters that have returned after a restore',
    procedures: ['old-masters-return'],
    file: 'server/balance/generations.js',
    find: 'outlasts(each, later)',
    replace: 'each.period.at(nowMs) !== undefined',
  }),
];

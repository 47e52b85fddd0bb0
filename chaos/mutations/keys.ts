import { type Mutation, plantedInLife } from './mutation.ts';

const plant = plantedInLife('keys');
const FOLDER = 'server/master/settings/encryption';

/** Planted bugs in the handling of unavailable, different and lost keys. */
export const KEY_MUTATIONS: readonly Mutation[] = [
  plant('outage-is-damage', {
    story: 'the status reports intact Secrets as damaged while a KMS is unavailable',
    procedures: ['kms-differs'],
    file: 'apiserver/store/encryption/kms.js',
    find: 'failure.problem, failure.fault',
    replace: "failure.problem, 'damaged'",
  }),
  plant('plugins-not-compared', {
    story: 'a master whose KMS has another key is ready, and writes what the others cannot read',
    procedures: ['kms-differs'],
    file: `${FOLDER}/agreement.js`,
    find: 'plugin.choose(voter.vote())',
    replace: 'voter.vote().catch(() => {})',
  }),
  plant('new-key-used-at-once', {
    story: 'a master writes with a new key of the KMS before the others can decrypt it',
    procedures: ['kms-differs'],
    file: `${FOLDER}/agreement.js`,
    find: 'accepted.length === 0',
    replace: 'true',
  }),
  plant('seed-outlasts-repair', {
    story: 'after the repair of its plugin, a master writes with a seed that only the wrong key decrypts',
    procedures: ['kms-differs'],
    file: `${FOLDER}/agreement.js`,
    find: 'await this.#verify(own);',
    replace: '',
  }),
  plant('one-master-confirms-loss', {
    story: 'Secrets are given up on a master with another key, although the other masters read them',
    procedures: ['kms-differs'],
    file: `${FOLDER}/safety.js`,
    find: 'names.length === 0',
    replace: 'true',
  }),
  plant('change-waits-for-lost-kms', {
    story: 'the change that leaves a lost KMS is reverted, because no API server completes its start',
    procedures: ['kms-lost'],
    file: 'server/master/run/serve-api.js',
    find: '[ready, kms.failed]',
    replace: '[ready]',
  }),
  plant('plain-after-lost-kms', {
    story: 'Secrets are stored in plain text once a lost KMS is given up',
    procedures: ['kms-lost'],
    file: `${FOLDER}/losses.js`,
    find: 'providers.toSpliced(1, 0,',
    replace: 'providers.toSpliced(1, 0, { identity: {} },',
  }),
  plant('damage-blocks-restore', {
    story: 'one damaged Secret blocks a restore',
    procedures: ['kms-restore'],
    file: `${FOLDER}/restored.js`,
    find: 'locked.length === 0 || workingKeys.length > 0)',
    replace: 'locked.length === 0 || workingKeys.length > 0) if (unreadable.length === 0)',
  }),
];

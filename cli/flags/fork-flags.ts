import { section } from '../../config/setting.ts';
import { SOURCE_RELEASE_ROW } from '../../config/table/release.ts';
import { EMBED_LIMITS } from '../../embed/limits.ts';
import { CHAOS_TEST_FLAGS } from '../../fault-search/flags.ts';

/** The flags of `keelson fork` that do not concern its source. */
export const FORK_FLAGS = section({ group: 'The fork' }, {
  save: { type: 'file', help: 'write the fork to this new file instead of starting it' },
  'emulated-version': SOURCE_RELEASE_ROW,
  members: {
    type: 'integer',
    min: 1,
    max: EMBED_LIMITS.maxMembers,
    default: '1',
    help: 'number of masters; with more than one, the fork accepts `keelson chaos inject`',
  },
  'apiserver-flag': CHAOS_TEST_FLAGS['apiserver-flag'],
  'data-dir': { type: 'directory', default: './keelson-fork', help: 'directory for the kubeconfig and the log' },
  detach: { type: 'switch', help: 'return when the fork is ready, and leave it running until `keelson down`' },
} as const);

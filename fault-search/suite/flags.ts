import { section } from '../../config/setting.ts';
import { CHAOS_SESSION_FLAGS, COMMAND_SEPARATOR } from '../flags.ts';
import { SUITE_KINDS } from './fault.ts';

/** The flags of `keelson chaos test`. */
export const CHAOS_SUITE_FLAGS = {
  ...section(
    { group: 'The search' },
    {
      since: {
        type: 'text',
        value: 'REVISION',
        help: 'try only the writes of the Go functions that have changed since this git revision, such as origin/main',
      },
      faults: {
        type: 'list',
        value: 'FAULTS',
        help: `faults to use: ${SUITE_KINDS.join(', ')}, or the groups write and watch (default: all)`,
      },
      skip: {
        type: 'list',
        separator: COMMAND_SEPARATOR,
        value: 'TEXT',
        help: 'leave out the faults whose description or test contains this text; * matches any text; repeatable',
      },
      'keep-going': { type: 'switch', help: 'continue after a failure' },
      'search-time': {
        type: 'duration',
        help: 'time after which no further faults are tried, including the build; the investigation of a failed test continues (default: --timeout, or 30m)',
      },
      timeout: {
        type: 'duration',
        help: 'limit for the whole command, which also ends an investigation (default: 10m more than --search-time)',
      },
      replay: { type: 'file', help: 'run only the test and the faults of a replay file' },
    },
  ),
  'require-complete': CHAOS_SESSION_FLAGS['require-complete'],
  'report-dir': {
    ...CHAOS_SESSION_FLAGS['report-dir'],
    help: 'folder for junit.xml, and the logs and replay files of failed tests',
  },
} as const;

import { section } from '../config/setting.ts';
import { CHAOS_SESSION_FLAGS, COMMAND_SEPARATOR } from '../fault-search/flags.ts';
import { FAULT_KINDS } from './fault.ts';

/** The flags of `keelson chaos test`. */
export const CHAOS_SUITE_FLAGS = {
  ...section(
    { group: 'The search' },
    {
      faults: {
        type: 'list',
        value: 'KINDS',
        help: `kinds of faults to use: ${FAULT_KINDS.join(', ')} (default: all)`,
      },
      skip: {
        type: 'list',
        separator: COMMAND_SEPARATOR,
        value: 'TEXT',
        help: 'leave out the faults whose description or test contains this text; * matches any text; repeatable',
      },
      'keep-going': { type: 'switch', help: 'continue after a failure' },
      timeout: { type: 'duration', default: '30m', help: 'time after which the search ends, including the build' },
      replay: { type: 'file', help: 'run only the test and the faults of a replay file' },
    },
  ),
  'require-complete': CHAOS_SESSION_FLAGS['require-complete'],
  'report-dir': { ...CHAOS_SESSION_FLAGS['report-dir'], help: 'folder for the logs and replay files of failed tests' },
} as const;

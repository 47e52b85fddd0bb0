import type { Flag } from '../config/flag.ts';

/** Joins the values of a repeated flag. No argument can contain it. */
export const COMMAND_SEPARATOR = '\0';
const REPEATED = { repeatable: true, separator: COMMAND_SEPARATOR } as const;

/** The flags of `keelson chaos run` that define the test. A replay file stores them. */
export const CHAOS_TEST_FLAGS: readonly Flag[] = [
  ...[
    {
      name: 'workload',
      value: 'CMD',
      ...REPEATED,
      help: 'shell command that gives the program work; repeat it for steps, after each of which the state is compared',
    },
    {
      name: 'manifests',
      value: 'PATH',
      ...REPEATED,
      help: 'file or folder that is applied to each new cluster, such as config/crd; repeatable',
    },
    { name: 'setup', value: 'CMD', ...REPEATED, help: 'shell command that runs before the program starts; repeatable' },
    {
      name: 'check',
      value: 'CMD',
      ...REPEATED,
      help: 'shell command that must succeed at the end of each run; repeatable',
    },
    { name: 'replicas', value: 'N', default: '1', help: 'copies of the program; 2 tests its leader election' },
    {
      name: 'ignore',
      value: 'KIND[/NAME][:FIELD]',
      ...REPEATED,
      help: 'objects or a field to leave out of comparisons, such as Database:status.lastSync; repeatable',
    },
    { name: 'nodes', value: 'N', default: '1', help: 'simulated nodes' },
    {
      name: 'apiserver-flag',
      value: 'NAME=VALUE',
      ...REPEATED,
      help: 'flag of keelson apiserver, such as controllers=*; repeatable',
    },
  ].map((flag) => ({ ...flag, group: 'The test' })),
  ...[
    {
      name: 'settle-time',
      value: 'DURATION',
      default: '1s',
      help: 'time without changes after which an undisturbed step is complete',
    },
    {
      name: 'recovery-time',
      value: 'DURATION',
      default: '10s',
      help: 'time without changes after which a wrong state is reported',
    },
    {
      name: 'step-timeout',
      value: 'DURATION',
      default: '30s',
      help: 'limit for a command, for the program to connect, and for the cluster to settle',
    },
  ].map((flag) => ({ ...flag, group: 'Waiting' })),
];

/** The flags that `run` and `replay` share. */
export const CHAOS_SESSION_FLAGS: readonly Flag[] = [
  { name: 'timeout', value: 'DURATION', default: '10m', help: 'limit for the whole command', group: 'Waiting' },
  {
    name: 'report-dir',
    value: 'DIR',
    default: 'chaos-report',
    help: 'folder for report.html, junit.xml and replay files',
    group: 'Results',
  },
];

/** The flags that choose the runs. */
export const CHAOS_SEARCH_FLAGS: readonly Flag[] = [
  { name: 'runs', value: 'N', help: 'number of runs with faults (default: all systematic ones, then 20 random ones)' },
  {
    name: 'faults',
    value: 'GROUPS',
    repeatable: true,
    help: 'groups of faults to use: kill, write, watch, stale, leader, control-plane (default: all)',
  },
  { name: 'seed', value: 'N', default: '1', help: 'seed of the random runs' },
  { name: 'keep-going', help: 'continue after a failure, and report each distinct one' },
].map((flag) => ({ ...flag, group: 'The search' }));

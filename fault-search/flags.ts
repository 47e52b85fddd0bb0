import { section } from '../config/setting.ts';
import { RELEASE_ROW } from '../config/table/release.ts';
import { MAX_NODES } from '../workloads/nodes/limits.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { SUITE_KINDS } from './suite/fault.ts';
import { FAULT_GROUPS } from './vocabulary.ts';

/** Joins the values of a repeated flag. No argument can contain it. */
export const COMMAND_SEPARATOR = '\0';
const REPEATED = { type: 'list', separator: COMMAND_SEPARATOR } as const;

/** The file that `keelson chaos init` writes. */
export const TEST_FILE = 'keelson-chaos.yaml';

/** The flags of `keelson chaos run` that define the test. A replay file stores them. */
export const CHAOS_TEST_FLAGS = {
  ...section(
    { group: 'The test' },
    {
      workload: {
        ...REPEATED,
        value: 'CMD',
        help: 'shell command that gives the program work; repeat it for steps, after each of which the state is compared',
      },
      manifests: {
        ...REPEATED,
        value: 'PATH',
        help: 'file or folder that is applied to each new cluster, such as config/crd; repeatable',
      },
      setup: { ...REPEATED, value: 'CMD', help: 'shell command that runs before the program starts; repeatable' },
      check: {
        ...REPEATED,
        value: 'CMD',
        help: 'shell command that must succeed at the end of each run; repeatable',
      },
      replicas: {
        type: 'integer',
        min: 1,
        max: RUNNER_LIMITS.replicas,
        default: '1',
        help: 'copies of the program; 2 tests its leader election',
      },
      ignore: {
        ...REPEATED,
        value: 'KIND[/NAME][:FIELD]',
        help: 'objects or a field to leave out of comparisons, such as Database:status.lastSync; repeatable',
      },
      strict: { type: 'switch', help: 'fail on warnings too' },
      nodes: { type: 'integer', min: 0, max: MAX_NODES, default: '1', help: 'simulated nodes' },
      fork: {
        type: 'text',
        value: 'FILE',
        help: 'start each run as a fork of this saved fork or snapshot, with its Nodes and its release',
      },
      'fork-flag': {
        ...REPEATED,
        value: 'NAME=VALUE',
        help: 'flag of keelson fork that names or describes the source, such as kubeconfig=prod.yaml; repeatable',
      },
      'emulated-version': RELEASE_ROW,
      'apiserver-flag': {
        ...REPEATED,
        value: 'NAME=VALUE',
        help: 'flag of keelson apiserver, such as controllers=*; repeatable',
      },
    },
  ),
  ...section(
    { group: "The program's environment" },
    {
      deploy: {
        ...REPEATED,
        value: 'PATH',
        help: "the operator's manifests or kustomization; the program runs as their Deployment would; repeatable",
      },
      deployment: {
        type: 'text',
        value: 'NAME[/CONTAINER]',
        help: 'container that the program replaces (default: the one that is named like an operator)',
      },
      'host-network': { type: 'switch', help: "with --deploy: use this machine's network instead of a private one" },
      env: { ...REPEATED, value: 'NAME=VALUE', help: 'variable of the program and all commands; repeatable' },
      unready: {
        ...REPEATED,
        value: 'IMAGE',
        help: 'keep Pods with this image unready, so that the program does not connect to them; * matches any text; repeatable',
      },
      exec: {
        type: 'text',
        value: 'CMD',
        help: 'shell command that responds to pods/exec; "$@" is the requested command',
      },
    },
  ),
  ...section(
    { group: 'Waiting' },
    {
      'settle-time': {
        type: 'duration',
        default: '1s',
        help: 'time without changes after which a run that has the expected state is complete',
      },
      'recovery-time': {
        type: 'duration',
        default: '10s',
        help: 'longest pause of the program without faults: the wait after each baseline step',
      },
      patience: {
        type: 'duration',
        help: 'time that the program gets to reach the expected state after a finding, while the search goes on (default: 125s, or 3 times --recovery-time if that is longer)',
      },
      'step-timeout': {
        type: 'duration',
        default: '30s',
        help: 'limit for a command, for the program to connect, and for the cluster to settle',
      },
    },
  ),
} as const;

/** The flags that `run` and `replay` share. */
export const CHAOS_SESSION_FLAGS = {
  timeout: { type: 'duration', default: '10m', help: 'limit for the whole command', group: 'Waiting' },
  jobs: {
    type: 'integer',
    min: 1,
    max: 64,
    help: 'maximum number of parallel runs (default: 6 per core, up to 24; 1 if they may share ports or state)',
    group: 'The search',
  },
  'require-complete': { type: 'switch', help: 'exit with code 2 if the verdict is INCOMPLETE', group: 'Results' },
  'report-dir': {
    type: 'directory',
    default: 'chaos-report',
    help: 'folder for report.html, junit.xml and replay files',
    group: 'Results',
  },
} as const;

/** The flags that choose the runs. */
export const CHAOS_SEARCH_FLAGS = section(
  { group: 'The search' },
  {
    runs: {
      type: 'integer',
      min: 1,
      help: 'number of runs with faults (default: all systematic ones, then 20 random ones)',
    },
    faults: {
      type: 'list',
      value: 'FAULTS',
      help: `faults to use: kinds such as conflict, or the groups ${FAULT_GROUPS.join(', ')} (default: all)`,
    },
    seed: { type: 'integer', min: 0, max: 2 ** 32 - 1, default: '1', help: 'seed of the random runs' },
    shard: { type: 'text', value: 'I/N', default: '1/1', help: 'try only the Ith of N parts of the faults' },
    accept: {
      ...REPEATED,
      value: "'KIND: SUBJECT'",
      help: 'finding that does not fail the test, as the report names it; * matches any text; repeatable',
    },
    'keep-going': { type: 'switch', help: 'continue after a failure, and report each distinct one' },
  },
);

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

// Decides which test files run in which command and process. A file's name is its path below test/, without `.test.ts`.
import process from 'node:process';

/** The files that `npm test` without arguments leaves to the acceptance run. `--isolate` shows what a file costs. */
export const SLOW = [
  'apiserver/accounts/shortages',
  'apiserver/cases/cases',
  'apiserver/cases/changed-cases',
  'apiserver/cases/extension-cases',
  'apiserver/controllers/storage-migration',
  'apiserver/http/unread',
  'history/consequences',
  'history/past-access',
  'history/undelete',
  'history/undelete-later',
  'history/undelete-selection',
  'apiserver/webhooks/misbehaving',
  'backup/histories',
  'chaos/sim-archive',
  'chaos/sim-degraded',
  'chaos/sim-life',
  'chaos/sim-runs',
  'cli/backup',
  'cli/bundle',
  'cli/busy-poll',
  'cli/check-store',
  'cli/declared-members',
  'cli/emptied-disks',
  'cli/envtest',
  'cli/main',
  'cli/snapshot',
  'cli/tuning',
  'cli/up',
  'cli/without-linux',
  'console/console',
  'embed/examples',
  'embed/jobs',
  'embed/simulation',
  'embed/start-cluster',
  'embed/webhooks',
  'fault-injection/client-faults',
  'fault-search/assigned',
  'fault-search/detours',
  'fuzz/fuzz',
  'member/cluster',
  'member/corrupt-check',
  'member/founding',
  'member/old-directories',
  'member/removal-reports',
  'member/space-reclaimer',
  'member/value-cache',
  'pki/certificate-request',
  'rpc/concurrency',
  'rpc/grpc/floods',
  'rpc/watch-scale',
  'takeover/takeover',
  'workloads/addons',
  'workloads/controllers/device-taints',
  'workloads/controllers/workloads',
];
/** The files that judge clients' progress in real time. They get more of the CPU, and run alone before a release. */
export const TIMED = [
  'chaos',
  'chaos-run',
  'costs',
  'degraded-masters',
  'etcdctl/etcdctl-differential',
  'kube-chaos',
  'kube-components/faults',
  'kube-components/node-histories',
  'machines/first-cluster',
  'machines/update',
  'masters-upgrade',
  'real-life',
  'release-upgrade',
  'rolling-restart',
  'silent-master',
  'status',
].map((name) => `conformance/${name}`);
/** The files of `npm test` with a test for a bug or a change of a newer Node. CI runs them on the newest one too. */
export const NODE_SPECIFIC = [
  'apiserver/http/websocket',
  'base/compare-bytes',
  'io/collect-buffers',
  'io/remove-tree',
  'member/peers',
  'rpc/websocket',
];
/** The files that only compute, and have no deadline in real time. They use the CPU time that the others leave. */
const SIMULATED = /\/sim-[\w-]+$/;
/** The files that boot several machines, which take half a core even while their test makes no progress. */
const MACHINES = /^conformance\/machines\//;
/** The files that measure or change the state of their process. */
const OWN_PROCESS =
  /\/(?:after-collection|after-compaction|collect-buffers|process-metrics|server-sources|slab-pool|start-cluster|store-link|unread)$/;
const MAX_GROUP_FILES = 70;

/** @typedef {'low' | 'normal' | 'high' | 'machines' | 'exclusive'} Priority */
/** One process. @typedef {{ name: string, files: string[], priority: Priority }} Job */

/** Reports whether a file needs more than Node and the checkout. @param {string} file */
export const isConformance = (file) => file.startsWith('conformance/');

/** Reports whether a file belongs to `npm run acceptance` rather than to `npm test`. @param {string} file */
export const isAcceptance = (file) => isConformance(file) || SLOW.includes(file);

/**
 * Returns the files that an argument names: one file if it has an extension, and otherwise all with that prefix.
 * @param {string[]} files @param {string} argument
 */
export function filesNamed(files, argument) {
  const prefix = argument
    .replace(`${process.cwd()}/`, '')
    .replace(/^(?:\.\/)?(?:dist\/)?test(?:\/|$)/, '')
    .replace(/(?:\.test)?\.[jt]s(?::\d+)*$/, '.test.ts');
  return files.filter((file) => `${file}.test.ts`.startsWith(prefix));
}

/**
 * Divides files into processes.
 * @param {string[]} files @param {{ isolate?: boolean, release?: boolean, repeat?: number | undefined }} options
 * @returns {Job[]}
 */
export function planJobs(files, { isolate = false, release = false, repeat } = {}) {
  const own = files.filter((file) => isolate || isAcceptance(file) || OWN_PROCESS.test(file));
  /** @param {string} file @returns {Priority} */
  const priorityOf = (file) => {
    if (TIMED.includes(file) && release) return 'exclusive';
    if (MACHINES.test(file)) return 'machines';
    if (TIMED.includes(file)) return 'high';
    // The load of repeated runs leaves no CPU time.
    return SIMULATED.test(file) && repeat === undefined ? 'low' : 'normal';
  };
  return [
    ...groupByModule(files.filter((file) => !own.includes(file))),
    ...own.map((file) => ({ name: file, files: [file], priority: priorityOf(file) })),
  ];
}

/** Divides the files of each module into groups of about equal size. @param {string[]} files @returns {Job[]} */
function groupByModule(files) {
  return [...new Set(files.map(moduleOf))].flatMap((module) => {
    const rest = files.filter((file) => moduleOf(file) === module);
    const count = Math.ceil(rest.length / MAX_GROUP_FILES);
    return Array.from({ length: count }, (_, i) => ({
      name: i === 0 ? module : `${module} (${i + 1})`,
      files: rest.splice(0, Math.ceil(rest.length / (count - i))),
      priority: 'normal',
    }));
  });
}

/** @param {string} file */
const moduleOf = (file) => file.split('/')[0] ?? '';

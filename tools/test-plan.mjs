// Decides which test files run in which command, in which processes and in which order. Files are paths below dist/test.

/** The files that `npm test` without arguments leaves to the acceptance run. `--times` shows what a file costs. */
export const SLOW = [
  'apiserver/accounts/shortages',
  'apiserver/cases/cases',
  'apiserver/cases/extension-cases',
  'apiserver/controllers/storage-migration',
  'apiserver/http/unread',
  'apiserver/past/consequences',
  'apiserver/past/past',
  'apiserver/webhooks/misbehaving',
  'backup/histories',
  'chaos/sim-archive',
  'chaos/sim-degraded',
  'chaos/sim-life',
  'chaos/sim-runs',
  'cli/bundle',
  'cli/busy-poll',
  'cli/check-store',
  'cli/emptied-disks',
  'cli/envtest',
  'cli/main',
  'cli/snapshot',
  'cli/up',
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
  'member/space-reclaimer',
  'pki/certificate-request',
  'rpc/concurrency',
  'rpc/grpc/floods',
  'rpc/watch-scale',
  'takeover/takeover',
  'workloads/addons',
  'workloads/controllers/device-taints',
  'workloads/controllers/workloads',
].map((name) => `${name}.test.js`);
/** The files that `--short` leaves to the scheduled workflow. Name them when you change what they cover. */
export const LONG = [
  // Samples of tools that are meant to run much longer.
  'chaos-planted',
  'extremes',
  'kube-components/node-histories',
  'mutations',
  'soak',
  // Procedures that the simulator's lives and `real-life` also run.
  'backup-masters',
  'cluster-settings',
  'master-files/damage',
  'recovery-pairs',
  'recovery-trust',
  'restore-source',
  'rotation-upgrade',
  // Bounds on real time. `chaos/sim-degraded` and `apiserver/accounts` check the same behavior on a simulated clock.
  'costs',
  'degraded-masters',
  // Whole searches. `chaos-verdicts`, `chaos-deploy` and `chaos-init` run short ones.
  'chaos-run',
  // Procedures that `status` and `masters` follow without systemd.
  'machines/maintenance',
  'machines/recovery',
  // Other installations than that of `machines/`, and upgrades of the package.
  'automation',
  'machines/setup',
  'machines/upgrade',
  'masters-upgrade',
  'offline-package',
  'packaged',
  'release-upgrade',
  // Further peers for features that a shorter file tries with one.
  'fork/sources',
  'kube-apiserver/shared-store',
  'kube-components/alongside',
  'kube-components/compared',
  'kubeadm/hardened',
  'patroni/patroni',
].map((name) => `conformance/${name}.test.js`);
/** The conformance files that need both cores of a small machine, or judge clients' progress during faults. */
const RUN_ALONE =
  /\/(?:chaos|chaos-run|costs|etcdctl-differential|faults|kube-chaos|machines\/[\w-]+|masters-upgrade|node-histories|real-life|release-upgrade|rolling-restart|rotation-upgrade|degraded-masters|silent-master|status)\.test\.js$/;
/** The files that measure or change the state of their process. */
const OWN_PROCESS =
  /\/(?:after-collection|after-compaction|collect-buffers|process-metrics|server-sources|slab-pool|start-cluster|store-link|unread)\.test\.js$/;
/** The modules with the longest groups. They start first, so that short groups keep the cores busy at the end. */
const FIRST = ['cli', 'apiserver', 'rpc', 'member', 'server', 'embed', 'workloads', 'storage'];
const MAX_GROUP_FILES = 30;

/**
 * The processes of a phase start in order, `concurrency` at a time. Each runs one group of files.
 * @typedef {{ groups: string[][], concurrency: number }} Phase
 */

/**
 * Returns the phases that run the files with one of the prefixes, or all files of the command if there is no prefix.
 * @param {string[]} all @param {{ prefixes: string[], conformance: boolean, isolate: boolean, short: boolean }} options
 * @returns {Phase[]}
 */
export function planTests(all, { prefixes, conformance, isolate, short }) {
  const files = all.filter((file) =>
    prefixes.length === 0 ? !(short && LONG.includes(file)) : prefixes.some((prefix) => file.startsWith(prefix)),
  );
  const external = files.filter((file) => file.startsWith('conformance/'));
  const slow = files.filter((file) => SLOW.includes(file));
  if (conformance) {
    const shared = [...external.filter((file) => !RUN_ALONE.test(file)), ...slow];
    // The third process waits for idle time: see `runFile` in test-group.mjs.
    return [
      { groups: shared.map((file) => [file]), concurrency: 3 },
      { groups: external.filter((file) => RUN_ALONE.test(file)).map((file) => [file]), concurrency: 1 },
    ];
  }
  const chosen = files.filter((file) => !external.includes(file) && (prefixes.length > 0 || !slow.includes(file)));
  const own = chosen.filter((file) => isolate || OWN_PROCESS.test(file));
  const groups = [...groupByModule(chosen.filter((file) => !own.includes(file))), ...own.map((file) => [file])];
  // Many tests mostly wait, so there are more processes than cores.
  return [{ groups: groups.sort((a, b) => rankOf(a) - rankOf(b)), concurrency: 4 }];
}

/** Divides the files of each module into groups of about equal size. @param {string[]} files */
function groupByModule(files) {
  return [...new Set(files.map(moduleOf))].flatMap((module) => {
    const rest = files.filter((file) => moduleOf(file) === module);
    const count = Math.ceil(rest.length / MAX_GROUP_FILES);
    return Array.from({ length: count }, (_, i) => rest.splice(0, Math.ceil(rest.length / (count - i))));
  });
}

/** @param {string[]} group */
const rankOf = ([file = '']) => (FIRST.includes(moduleOf(file)) ? FIRST.indexOf(moduleOf(file)) : FIRST.length);

/** @param {string} file */
const moduleOf = (file) => file.split('/')[0] ?? '';

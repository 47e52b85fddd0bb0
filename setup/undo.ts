import { conflict, warning } from './findings.ts';
import type { Facts, Plan, Step } from './model.ts';
import { FILES, LEARNED_SERVERS, NODE } from './places.ts';
import { isWritable, optional, remove, run, when } from './steps.ts';

/** These belong to the installed programs, or open the backup. */
const KEPT = [FILES.containerdUnit, FILES.unpacking, FILES.runcMark, FILES.aptSource, FILES.dnfSource, FILES.backupKey];
/** A master that is set up again continues with these. */
const KEPT_WITH_DATA = [FILES.credentials, FILES.token];
const KILL_SHIMS = optional([{ type: 'kill-shims' }], 'reboot to stop them');

/** Returns the steps that undo a setup, also an unfinished one. It does no I/O. */
export function planUndo(facts: Facts): Plan {
  const { files, setup } = facts.record;
  const kept: readonly string[] = [...KEPT, ...when(facts.master !== 'none', ...KEPT_WITH_DATA)];
  const paths = Object.keys(files).filter((path) => !kept.includes(path));
  const disable = (unit: string) => when(unit in facts.units, run('systemctl', 'disable', '--now', unit));
  const hasJoined = (facts.isNode || FILES.kubelet in files) && facts.versions.kubeadm !== undefined;
  // The whole of `kubeadm reset` would also empty /var/lib/etcd.
  const reset = run('kubeadm', 'reset', 'phase', 'cleanup-node', `--cri-socket=${NODE.criSocket}`);
  const services = [
    ...when(setup?.choices.role === 'master', 'keelson-server'),
    'keelson-balance',
    ...when(setup?.hadContainerd === false, 'containerd'),
  ];
  const removals = paths.filter((path) => isWritable(facts, path)).map(remove);
  return {
    findings: [
      ...conflict(
        'StaticPods',
        hasJoined && facts.hasStaticPods,
        `kubeadm would delete the files in ${NODE.manifests}; move them away`,
      ),
      ...paths.flatMap((path) => warning('File', !isWritable(facts, path), `${path} was edited, and stays as it is`)),
    ],
    stages: [
      ...when(hasJoined, {
        title: 'Removing the Pods',
        steps: [...disable('kubelet'), run('systemctl', 'start', 'containerd'), reset, ...podNetworkRemoval(facts)],
      }),
      { title: 'Stopping the services', steps: [...services.flatMap(disable), ...when(hasJoined, KILL_SHIMS)] },
      {
        title: 'Removing the configuration',
        steps: [run('rm', '-f', LEARNED_SERVERS, NODE.shutdownDelay), ...removals],
      },
    ],
  };
}

/**
 * Returns the steps that remove the Pod network's interfaces. A machine that joins again may get another Pod range, and
 * no Pod starts on a bridge with the old one.
 */
export function podNetworkRemoval({ podInterfaces }: Facts): readonly Step[] {
  const steps = [
    run('rm', '-f', '/run/flannel/subnet.env'),
    ...podInterfaces.map((name) => run('ip', 'link', 'delete', name)),
  ];
  return when(podInterfaces.length > 0, optional(steps, "reboot to remove the old Pod network's interfaces"));
}

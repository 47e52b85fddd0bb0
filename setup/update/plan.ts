/** Plans the two halves of an update. It does no I/O. */

import { minorOf } from '../../apiserver/scheme/releases.ts';
import { checkContainerd, checkPrograms, checkReservation } from '../checks.ts';
import { containerdFiles } from '../containerd.ts';
import { balancerConfig, masterConfig } from '../contents.ts';
import { conflict, warning, withIgnored } from '../findings.ts';
import { basicSteps, downloadSteps, replaceSteps } from '../install.ts';
import { kubeletFiles } from '../kubelet.ts';
import { finalVersionOf, findMissingPackages, type MissingPackages } from '../missing-packages.ts';
import { type Finding, INSTALLABLE, type Plan, type SetupState, type Stage, type Step } from '../model.ts';
import { FILES, LEARNED_SERVERS, NODE } from '../places.ts';
import { checkResolver } from '../resolver.ts';
import { checkRisks } from '../risks.ts';
import { allowedStages, changedFiles, control, replacesAny, serviceSteps, systemSteps } from '../services.ts';
import { begin, edit, end, isUnfinished, isWritable, run, task, when, write } from '../steps.ts';

/** What has changed since each service started. */
export type Stale = Readonly<
  Record<'keelson-server' | 'keelson-balance' | 'containerd' | 'kubelet', 'program' | 'file' | undefined>
>;

type KeelsonUnit = 'keelson-server' | 'keelson-balance';

interface KeelsonChanges {
  readonly stale: Stale;
  /** The steps that install Keelson's package; none if it is installed already. */
  readonly installation: readonly Step[];
  /** Set if addresses change. `nodeIp` is the kubelet's flag. */
  readonly move: { readonly nodeIp: string } | undefined;
}

/** Returns the steps for Keelson's own package and services, and for new addresses. They need no API. */
export function planKeelson(state: SetupState, { stale, installation, move }: KeelsonChanges): Plan {
  const { request, facts, cluster } = state;
  const config = when(request.role === 'master', masterConfig(state, { join: cluster.apiUrls.join() }));
  const balancer = [balancerConfig(cluster)];
  const installs = installation.length > 0;
  const isStale = (unit: KeelsonUnit): boolean => installs || stale[unit] !== undefined || isUnfinished(facts, unit);
  const restart = (unit: KeelsonUnit, files: typeof config): readonly Step[] => {
    const steps = serviceSteps(facts, unit, { files, isStale: isStale(unit) });
    return isStale(unit) || replacesAny(facts, files) ? [begin(unit), ...steps, end(unit)] : steps;
  };
  const restarted = when<KeelsonUnit>(
    move === undefined,
    ...when(request.role === 'master', 'keelson-server' as const),
    'keelson-balance',
  );
  // The master runs during the installation, so that a busy or failing package manager does not keep it down.
  const install = {
    title: 'Installing the package',
    steps: when(installs, begin('package'), ...restarted.map(begin), ...installation, end('package')),
  };
  if (move !== undefined) {
    const steps = [...changedFiles(facts, [...config, ...balancer]).map(write), ...moveSteps(state, move.nodeIp)];
    return { findings: [], stages: allowedStages(facts, [install, { title: 'Changing the addresses', steps }]) };
  }
  const master = [...when(installs, task('await-masters')), ...restart('keelson-server', config)];
  return withoutEdited(
    state,
    warning(
      'Package',
      !installs && isUnfinished(facts, 'package'),
      "the installation of Keelson's package was interrupted; repeat this command with --package",
    ),
    [
      install,
      { title: 'Updating the master', steps: when(request.role === 'master', ...master) },
      { title: 'Updating the balancer', steps: restart('keelson-balance', balancer) },
    ],
  );
}

interface NodeChanges {
  readonly stale: Stale;
  readonly mayDrain: boolean;
  /** Whether the controllers are paused. */
  readonly isPaused?: boolean;
}

/** Returns the steps for the node's programs and files. Everything is downloaded before a Pod is evicted. */
export function planNode(state: SetupState, { stale, mayDrain, isPaused = false }: NodeChanges): Plan {
  const { request, facts } = state;
  const missing = findMissingPackages(state);
  const replaced = INSTALLABLE.filter((name) => request.installs && missing[name].length > 0);
  const installsKubelet = replaced.includes('kubelet');
  const isNewKubelet = installsKubelet || stale.kubelet === 'program' || isUnfinished(facts, 'kubeadm');
  const restartsKubelet = isNewKubelet || isUnfinished(facts, 'kubelet');
  const drains = mayDrain && (replaced.length > 0 || isNewKubelet || stale.containerd === 'program');
  const versions = replaced.map((name) => `${name} ${finalVersionOf(name, state, missing).join('.')}`).join(', ');
  const runtime = containerdFiles(state, finalVersionOf('containerd', state, missing));
  const kubelet = kubeletFiles(state, finalVersionOf('kubelet', state, missing));
  const restart = (unit: 'containerd' | 'kubelet', files: typeof kubelet, isNew: boolean): readonly Step[] =>
    serviceSteps(facts, unit, { files, isStale: isNew || stale[unit] !== undefined });
  const replacement = [
    ...when(installsKubelet, begin('kubeadm'), begin('kubernetes')),
    ...replaceSteps(state, missing),
    ...when(installsKubelet, end('kubernetes')),
  ];
  const pause = conflict(
    'Paused',
    drains && isPaused,
    'the controllers are paused, so nothing would replace the evicted Pods; run keelson controllers resume on a master, or add --drain=false',
  );
  const downloads = [...basicSteps(state, missing), ...downloadSteps(state, missing)];
  const onMaster = [...when(isWritable(facts, facts.administrator.kubeconfig), task('kubeconfig')), task('kube-proxy')];
  return withoutEdited(
    state,
    [...checkNode(state, missing), ...pause],
    [
      { title: 'Downloading', steps: when(request.installs, ...downloads) },
      { title: 'Draining the node', steps: when(drains, task('drain')) },
      { title: `Installing ${versions}`, steps: when(request.installs, ...replacement) },
      {
        title: 'Updating the node',
        steps: [
          ...when(isNewKubelet, begin('kubeadm')),
          ...systemSteps(state),
          ...restart('containerd', runtime, replaced.includes('containerd')),
          ...when(isNewKubelet, ...upgradeSteps(state)),
          ...restart('kubelet', kubelet, restartsKubelet),
          ...when(restartsKubelet, end('kubeadm'), end('kubelet')),
          ...when(request.role === 'master', ...onMaster),
        ],
      },
      { title: 'Checking the node', steps: [task('return-to-service'), task('annotate')] },
    ],
  );
}

function checkNode(state: SetupState, missing: MissingPackages): readonly Finding[] {
  const { request, facts, cluster } = state;
  const kubelet = finalVersionOf('kubelet', state, missing);
  return withIgnored(request, [
    ...checkContainerd(facts),
    ...checkPrograms(state, missing),
    ...checkReservation(state),
    ...checkResolver(facts),
    ...checkRisks(state),
    ...warning(
      'KubeletVersion',
      kubelet[1] < minorOf(cluster.release),
      `the kubelet stays at ${kubelet.join('.')} in a cluster of ${cluster.release}; --kubelet-version installs another`,
    ),
  ]);
}

/**
 * Returns a plan that leaves edited files alone, with a warning for each. The node works with them, so they do not stop
 * an update.
 */
function withoutEdited({ facts }: SetupState, findings: readonly Finding[], stages: readonly Stage[]): Plan {
  const writes = stages.flatMap(({ steps }) => steps).filter((step) => step.type === 'write');
  const kept = writes.flatMap(({ path }) =>
    warning('File', !isWritable(facts, path), `${path} was edited, and stays as it is`),
  );
  return { findings: [...findings, ...kept], stages: allowedStages(facts, stages) };
}

/**
 * Returns the steps that restart the services with the new addresses. In a file that the user has edited, only the
 * addresses change. The steps do not wait for a master, which is not ready until most have moved.
 */
function moveSteps({ request, facts, cluster }: SetupState, nodeIp: string): readonly Step[] {
  const urls = cluster.apiUrls.join();
  const master = [
    ...when(
      !isWritable(facts, FILES.config),
      edit(FILES.config, /^advertise-address:.*/m, `advertise-address: "${cluster.address}"`),
      edit(FILES.config, /^join:.*(?:\r?\n *- .*)*/m, `join: "${urls}"`),
    ),
    control('stop', 'keelson-server'),
    run('systemctl', 'start', '--no-block', 'keelson-server'),
  ];
  return [
    ...when(request.role === 'master', ...master),
    ...when(!isWritable(facts, FILES.balancer), edit(FILES.balancer, /--servers[ =][^\s"']+/, `--servers ${urls}`)),
    control('stop', 'keelson-balance'),
    run('rm', '-f', LEARNED_SERVERS),
    control('start', 'keelson-balance'),
    edit(NODE.kubeletFlags, /--node-ip=[^\s"]+/, `--node-ip=${nodeIp}`),
    control('restart', 'kubelet'),
  ];
}

/**
 * Returns the steps that upgrade the kubelet's configuration. They also remove a flag that 1.35 has dropped, which
 * kubeadm does only if the upgrade skips no release.
 */
const upgradeSteps = ({ request: { ignored } }: SetupState): readonly Step[] => [
  run('kubeadm', 'upgrade', 'node', ...when(ignored.length > 0, `--ignore-preflight-errors=${ignored.join()}`)),
  edit(NODE.kubeletFlags, / ?--pod-infra-container-image=[^\s"]+/, ''),
];

import { isDeepStrictEqual } from 'node:util';
import { contains, parseCidr } from '../apiserver/api/meta/ip.ts';
import { minorOf } from '../apiserver/scheme/releases.ts';
import { isOlder } from '../base/semantic-version.ts';
import { oldestContainerdFor } from '../workloads/components.ts';
import { cgroupDriverOf, formatsIn, newestFormatOf } from './containerd.ts';
import { conflict, error, warning, withIgnored } from './findings.ts';
import { checkFirewall } from './firewall.ts';
import { SETUP_LIMITS } from './limits.ts';
import { MIB, reservedMibOf } from './memory.ts';
import {
  finalVersionOf,
  isInstalledByHand,
  kubeletReleaseOf,
  MAX_SKEW,
  type MissingPackages,
} from './missing-packages.ts';
import { type Facts, type Finding, INSTALLABLE, type SetupState } from './model.ts';
import { FILES, NODE } from './places.ts';
import { checkResolver } from './resolver.ts';
import { checkRisks } from './risks.ts';
import { isWritable } from './steps.ts';

/** Returns everything that would keep the machine from becoming ready. */
export const checkMachine = (state: SetupState, missingPackages: MissingPackages): readonly Finding[] =>
  withIgnored(state.request, [
    ...checkOwnership(state),
    ...checkSystem(state),
    ...checkReservation(state),
    ...checkNetwork(state),
    ...checkResolver(state.facts),
    ...checkFirewall(state),
    ...checkContainerd(state.facts),
    ...checkPrograms(state, missingPackages),
    ...checkRisks(state),
  ]);

/**
 * Returns a conflict if the reserved memory leaves Pods less than a tenth. A kubelet does not start if nothing is left.
 */
export function checkReservation(state: SetupState): readonly Finding[] {
  const totalMib = Math.floor(state.facts.memoryBytes / MIB);
  const text = `--reserved-memory must leave Pods at least a tenth of this machine's ${totalMib} MiB`;
  return conflict('Mem', reservedMibOf(state) > 0.9 * totalMib, text);
}

function checkOwnership({ facts, request, cluster }: SetupState): readonly Finding[] {
  const { setup } = facts.record;
  const isRenamed = facts.isNode && setup !== undefined && setup.choices.name !== request.name;
  const differs = (name: 'registration' | 'versions' | 'reservedMib'): boolean =>
    facts.isNode && setup?.isComplete === true && !isDeepStrictEqual(request[name] ?? {}, setup.choices[name] ?? {});
  const isMoved = request.address !== undefined && request.address !== cluster.address;
  return [
    ...conflict(
      'Node',
      !setup && facts.isNode,
      `this machine is already a node, with ${NODE.kubeconfig}; run kubeadm reset first`,
    ),
    ...error(
      'StaticPods',
      !setup && facts.hasStaticPods,
      `${NODE.manifests} has static Pods; to replace a master of kubeadm, see keelson adopt --help`,
    ),
    ...conflict('Identity', isRenamed, 'setup cannot change the name of a machine in a cluster'),
    ...conflict('Identity', isMoved, 'to change the address, run sudo keelson setup update --advertise-address IP'),
    ...conflict(
      'Identity',
      differs('registration'),
      'labels, taints and flags count only when a node joins; use kubectl label, kubectl taint or /etc/default/kubelet',
    ),
    ...conflict(
      'Identity',
      differs('versions') || differs('reservedMib'),
      "to change a node's versions or reserved memory, run sudo keelson setup update",
    ),
    ...conflict(
      'Package',
      !facts.units['keelson-server'] || !facts.units['keelson-balance'],
      "Keelson's units are missing; install its Debian package, RPM or tarball",
    ),
  ];
}

function checkSystem({ facts, request }: SetupState): readonly Finding[] {
  const { controllers } = facts;
  const missing = ['cpu', 'cpuset', 'memory', 'pids'].filter((name) => controllers?.includes(name) === false);
  const isSmall = request.role === 'master' && facts.memoryBytes < SETUP_LIMITS.masterMemoryBytes;
  return [
    ...error(
      'Modules',
      facts.lacksModules,
      `the running kernel lacks ${facts.missingModules.join(' or ')}; install its extra modules, or reboot after a kernel's update`,
    ),
    ...error('SystemVerification', !controllers, 'cgroup v2 is off; boot with systemd.unified_cgroup_hierarchy=1'),
    ...error('SystemVerification', missing.length > 0, `these cgroup controllers are missing: ${missing.join(', ')}`),
    ...warning('Mem', isSmall, 'a master should have at least 2 GB of memory'),
  ];
}

function checkNetwork({ facts, cluster }: SetupState): readonly Finding[] {
  const { networks, busyPorts, activeUnits, record } = facts;
  const isLocal = networks.some((network) => network.startsWith(`${cluster.address}/`));
  const remedy = 'a new cluster takes other ranges with --cluster-cidr and --set service-cluster-ip-range=CIDR';
  return [
    ...conflict('Address', !isLocal, `${cluster.address} is not an address of this machine`),
    ...busyPorts.flatMap(({ port, unit }) =>
      error(
        `Port-${port}`,
        !record.setup || !activeUnits.includes(unit),
        `port ${port} is in use, but ${unit} needs it`,
      ),
    ),
    ...cluster.ranges.flatMap((range) =>
      networks.flatMap((network) =>
        error(
          'Ranges',
          !facts.isNode && overlaps(range, network),
          `the cluster's range ${range} overlaps this machine's network ${network}; ${remedy}`,
        ),
      ),
    ),
  ];
}

function overlaps(...texts: readonly [string, string]): boolean {
  const [one, other] = texts.map(parseCidr);
  return one !== undefined && other !== undefined && (contains(one, other.address) || contains(other, one.address));
}

/** Checks that the user's own configuration of containerd, which setup keeps, works for Kubernetes. */
export function checkContainerd(facts: Facts): readonly Finding[] {
  if (isWritable(facts, FILES.containerd)) return [];
  const { config } = facts.containerd;
  const about = (problem: string): string => `${FILES.containerd} ${problem}; correct it, or move it away`;
  const settings = config.match(/^\s*bin_dirs? = .*\/.*/gm) ?? [];
  const folder = /\/[^"']*/.exec(settings.join())?.[0];
  if (config === '') return error('Containerd', true, about('exists, but no containerd can read it'));
  return [
    ...error('Containerd', /disabled_plugins = .*\bcri["']/.test(config), about('disables the plugin cri')),
    ...error(
      'Containerd',
      settings[0]?.includes(NODE.cniPrograms) === false,
      about(`looks for network plugins in ${folder} instead of ${NODE.cniPrograms}`),
    ),
    ...warning('Containerd', cgroupDriverOf(facts) !== 'systemd', about('should set SystemdCgroup = true')),
  ];
}

/** Returns the problems with the programs that the machine has, or would get. */
export function checkPrograms(state: SetupState, missingPackages: MissingPackages): readonly Finding[] {
  const { facts, request } = state;
  const problems = [
    ...INSTALLABLE.flatMap((name) => missingPackages[name]),
    ...missingPackages.packages.map((name) => `${name} is missing`),
  ];
  const canInstall = facts.programs.some((name) => name === 'apt-get' || name === 'dnf');
  const remedy = canInstall ? 'add --install, or install them yourself' : 'without apt or dnf, install them yourself';
  const replaces = (name: 'containerd' | 'runc'): boolean => request.installs && missingPackages[name].length > 0;
  const isOfDocker = facts.activeUnits.includes('docker') && !facts.paths.containerd.startsWith('/usr/local/');
  return [
    ...(request.installs ? conflict : error)(
      'Programs',
      problems.length > 0 && !(request.installs && canInstall),
      `${problems.join(', ')}; ${remedy}`,
    ),
    ...conflict(
      'Containerd',
      replaces('containerd') && isOfDocker,
      `${missingPackages.containerd[0]}, and Docker uses it. Either remove both (apt-get purge docker.io containerd), or replace them with docker-ce and containerd.io from Docker's repository`,
    ),
    ...(['containerd', 'runc'] as const).flatMap((name) =>
      conflict(
        'Programs',
        replaces(name) && isInstalledByHand(name, facts),
        `${missingPackages[name][0]}, but setup does not replace what you have installed by hand; upgrade or remove it`,
      ),
    ),
    ...checkVersions(state, missingPackages),
  ];
}

function checkVersions(state: SetupState, missingPackages: MissingPackages): readonly Finding[] {
  const { facts, request, cluster } = state;
  const { versions = {} } = request;
  const kubelet = finalVersionOf('kubelet', state, missingPackages);
  const containerd = finalVersionOf('containerd', state, missingPackages);
  const oldest = oldestContainerdFor(kubelet[1]);
  const skew = minorOf(cluster.release) - kubelet[1];
  const isSupported = skew >= 0 && skew <= MAX_SKEW && versions.kubelet?.startsWith(`${kubeletReleaseOf(state)}.`);
  return [
    ...error(
      'KubeletVersion',
      !facts.isNode && skew < 0 && versions.kubelet === undefined,
      `the kubelet ${kubelet.join('.')} is newer than the cluster's Kubernetes ${cluster.release}; remove it`,
    ),
    ...conflict(
      'KubeletVersion',
      versions.kubelet !== undefined && !isSupported,
      `--kubelet-version ${versions.kubelet} does not fit the cluster's Kubernetes ${cluster.release}`,
    ),
    ...conflict(
      'Containerd',
      versions.containerd !== undefined && isOlder(containerd, oldest),
      `--containerd-version must be at least ${oldest.join('.')} for the kubelet ${kubelet.join('.')}`,
    ),
    ...error(
      'Containerd',
      !isOlder(containerd, [2, 0, 0]) &&
        formatsIn(facts.containerd.dropIns).some((each) => each > newestFormatOf(containerd)),
      `containerd ${containerd.join('.')} rejects files in ${NODE.containerdDropIns} with a version above ${newestFormatOf(containerd)}`,
    ),
  ];
}

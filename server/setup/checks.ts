import { contains, parseCidr } from '../../apiserver/api/meta/ip.ts';
import { minorOf } from '../../apiserver/scheme/releases.ts';
import type { Lacks } from './install.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Facts, Finding, Situation } from './model.ts';
import { FILES, NODE } from './places.ts';
import { isWritable, stateOf, when } from './steps.ts';

const finding =
  (level: Finding['level']) =>
  (name: string, isFound: boolean, text: string): readonly Finding[] =>
    when(isFound, { name, level, text });

/** Each returns a finding of its level if the condition holds. */
export const [warning, error, conflict] = [finding('warning'), finding('error'), finding('conflict')];

/** Returns everything that would keep the machine from becoming ready. */
export function checkMachine(situation: Situation, lacks: Lacks): readonly Finding[] {
  const { ignored } = situation.request;
  const isIgnored = ({ level, name }: Finding): boolean =>
    level === 'error' && (ignored.includes('all') || ignored.includes(name.toLowerCase()));
  return [
    ...checkOwnership(situation),
    ...checkSystem(situation),
    ...checkNetwork(situation),
    ...checkContainerd(situation.facts),
    ...checkPrograms(situation, lacks),
  ].map((each) => (isIgnored(each) ? { ...each, level: 'warning' } : each));
}

/** Returns the cgroup driver of containerd, which the kubelet must share. */
export const cgroupDriverOf = (facts: Facts): 'systemd' | 'cgroupfs' =>
  isWritable(facts, FILES.containerd) || /SystemdCgroup = true/.test(facts.containerd.config) ? 'systemd' : 'cgroupfs';

function checkOwnership({ facts, request, cluster }: Situation): readonly Finding[] {
  const { setup } = facts.record;
  const isRenamed = facts.isNode && setup !== undefined && setup.choices.name !== request.name;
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
    ...conflict('Identity', isRenamed || isMoved, 'setup cannot change the name or address of a machine in a cluster'),
    ...conflict(
      'Package',
      !facts.units['keelson-server'] || !facts.units['keelson-balance'],
      "Keelson's units are missing; install its Debian package, RPM or archive",
    ),
  ];
}

function checkSystem({ facts, request }: Situation): readonly Finding[] {
  const { controllers } = facts;
  const missing = ['cpu', 'cpuset', 'memory', 'pids'].filter((name) => controllers?.includes(name) === false);
  const isSmall = request.role === 'master' && facts.memoryBytes < SETUP_LIMITS.masterMemoryBytes;
  return [
    ...error(
      'Swap',
      facts.hasSwap,
      'the kubelet does not start with swap; run swapoff -a, and remove it from /etc/fstab',
    ),
    ...error('SystemVerification', !controllers, 'cgroup v2 is off; boot with systemd.unified_cgroup_hierarchy=1'),
    ...error('SystemVerification', missing.length > 0, `these cgroup controllers are missing: ${missing.join(', ')}`),
    ...warning('Mem', isSmall, 'a master should have at least 2 GB of memory'),
    ...warning('Firewalld', facts.activeUnits.includes('firewalld'), "firewalld is active; open the cluster's ports"),
  ];
}

function checkNetwork({ facts, cluster }: Situation): readonly Finding[] {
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

/** A configuration of the user's is kept, so it must work for Kubernetes. */
function checkContainerd(facts: Facts): readonly Finding[] {
  if (isWritable(facts, FILES.containerd)) return [];
  const { config } = facts.containerd;
  const about = (problem: string): string => `${FILES.containerd} ${problem}; correct it, or move it away`;
  const folder = /bin_dir = ["']([^"']+)/.exec(config)?.[1] ?? NODE.cniPrograms;
  if (config === '') return error('Containerd', true, about('exists, but no containerd can read it'));
  return [
    ...error('Containerd', /disabled_plugins = .*\bcri["']/.test(config), about('disables the plugin cri')),
    ...error(
      'Containerd',
      folder !== NODE.cniPrograms,
      about(`looks for network plugins in ${folder} instead of ${NODE.cniPrograms}`),
    ),
    ...warning('Containerd', cgroupDriverOf(facts) !== 'systemd', about('should set SystemdCgroup = true')),
  ];
}

function checkPrograms({ facts, request, cluster }: Situation, lacks: Lacks): readonly Finding[] {
  const problems = [...lacks.containerd, ...lacks.kubernetes, ...lacks.packages.map((name) => `${name} is missing`)];
  const canInstall = facts.programs.some((name) => name === 'apt-get' || name === 'dnf');
  const remedy = canInstall ? 'add --install, or take the steps above' : 'without apt or dnf, install them yourself';
  const { kubelet = [1, 0] } = facts.versions;
  const unit = facts.units['containerd'] ?? '';
  const isByHand = facts.containerd.path.startsWith('/usr/local/') || unit.startsWith('/etc/');
  const isInUse = (isByHand && stateOf(facts, FILES.containerdUnit) !== 'own') || facts.activeUnits.includes('docker');
  return [
    ...(request.installs ? conflict : error)(
      'Programs',
      problems.length > 0 && !(request.installs && canInstall),
      `${problems.join(', ')}; ${remedy}`,
    ),
    ...conflict(
      'Containerd',
      request.installs && lacks.containerd.length > 0 && isInUse,
      'setup does not replace a containerd that you have installed by hand, or that Docker uses; upgrade it',
    ),
    ...error(
      'KubeletVersion',
      !facts.isNode && kubelet[1] > minorOf(cluster.release),
      `the kubelet ${kubelet.join('.')} is newer than the cluster's Kubernetes ${cluster.release}; remove it`,
    ),
  ];
}

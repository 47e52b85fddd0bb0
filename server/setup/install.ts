/** Decides which of upstream's programs a machine lacks, and how to install them. */

import { minorOf } from '../../apiserver/scheme/releases.ts';
import { publicFile } from './contents.ts';
import type { Situation, Step, Version } from './model.ts';
import { FILES, NODE } from './places.ts';
import { remove, run, stateOf, when, write } from './steps.ts';

export const CONTAINERD_VERSION = '2.3.9';
const DOWNLOADS = '/var/cache/keelson-setup';
const APT_KEY = '/etc/apt/keyrings/keelson-kubernetes.asc';
const KUBERNETES_PACKAGES = ['kubelet', 'kubeadm', 'kubectl'];
/** A kubelet may be this many releases older than the API. Source: Kubernetes' version skew policy. */
const MAX_SKEW = 3;

/** Containers outlive a restart of containerd, which manages their cgroups itself. */
const CONTAINERD_UNIT = publicFile(FILES.containerdUnit, [
  ...['[Unit]', 'Description=containerd', 'After=network.target systemd-modules-load.service'],
  ...['[Service]', 'Type=notify', 'ExecStart=/usr/local/bin/containerd', 'Restart=always', 'RestartSec=2s'],
  ...['KillMode=process', 'Delegate=yes', 'TasksMax=infinity', 'OOMScoreAdjust=-999'],
  ...['[Install]', 'WantedBy=multi-user.target'],
]);

/** What is wrong with each group of programs, as clauses. */
export interface Lacks {
  readonly containerd: readonly string[];
  readonly kubernetes: readonly string[];
  /** The names of the distribution's packages. */
  readonly packages: readonly string[];
}

/** Returns the programs that are missing or too old. */
export function findLacks({ facts, cluster, request }: Situation): Lacks {
  const { versions, programs, units } = facts;
  const served = minorOf(cluster.release);
  const kubernetes = [
    ...checkVersion('kubelet', units['kubelet'] ? versions.kubelet : undefined, [1, served - MAX_SKEW]),
    ...checkVersion('kubeadm', versions.kubeadm, [1, served - MAX_SKEW]),
    ...when(request.role === 'master' && !programs.includes('kubectl'), 'kubectl is missing'),
    ...when(!facts.hasCniPrograms, `the programs in ${NODE.cniPrograms} are missing`),
  ];
  const kubelet = kubernetes.length > 0 ? served : (versions.kubelet?.[1] ?? served);
  const oldest: Version = kubelet >= 36 ? [2, 0] : [1, kubelet === 35 ? 7 : 6];
  const containerd = [
    ...checkVersion('containerd', units['containerd'] ? versions.containerd : undefined, oldest),
    ...when(stateOf(facts, FILES.unpacking) === 'own', 'the installation of containerd was interrupted'),
  ];
  const packages = [
    ...['runc', 'iptables'].filter((name) => !programs.includes(name)),
    ...when(facts.missingModules.length > 0 && !programs.includes('modprobe'), 'kmod'),
  ];
  return { containerd, kubernetes, packages };
}

/** Returns the steps that install them with apt, or else with dnf. */
export function installSteps(situation: Situation, { containerd, kubernetes, packages }: Lacks): readonly Step[] {
  const { programs } = situation.facts;
  const tools = when(containerd.length + kubernetes.length > 0, 'curl', 'tar').filter(
    (name) => !programs.includes(name),
  );
  const wanted = [...packages, ...tools];
  const basics = programs.includes('apt-get')
    ? aptInstall(...wanted)
    : [run('dnf', 'install', '--assumeyes', ...wanted)];
  return [
    ...when(wanted.length > 0, ...basics),
    ...when(containerd.length > 0, ...containerdSteps(situation)),
    ...when(kubernetes.length > 0, ...kubernetesSteps(situation)),
  ];
}

function checkVersion(name: string, found: Version | undefined, oldest: Version): readonly string[] {
  if (found === undefined) return [`${name} is missing`];
  const isOld = (found[0] - oldest[0] || found[1] - oldest[1]) < 0;
  return when(isOld, `${name} ${found.join('.')} is older than ${oldest.join('.')}`);
}

function containerdSteps(situation: Situation): readonly Step[] {
  const name = `containerd-${CONTAINERD_VERSION}-linux-${situation.facts.architecture}.tar.gz`;
  const url = urlOf(situation, `github.com/containerd/containerd/releases/download/v${CONTAINERD_VERSION}/${name}`);
  return [
    ...['', '.sha256sum'].map((suffix) => download(url + suffix, `${DOWNLOADS}/${name}${suffix}`)),
    run('env', `--chdir=${DOWNLOADS}`, 'sha256sum', '--check', `${name}.sha256sum`),
    write(publicFile(FILES.unpacking, [])),
    write(CONTAINERD_UNIT),
    run('tar', '-C', '/usr/local', '--no-same-owner', '--no-overwrite-dir', '-xzf', `${DOWNLOADS}/${name}`),
    remove(FILES.unpacking),
    run('rm', '-r', DOWNLOADS),
  ];
}

/** The packages are held, because a node is drained before its kubelet is upgraded. */
function kubernetesSteps(situation: Situation): readonly Step[] {
  const base = urlOf(situation, `pkgs.k8s.io/core:/stable:/v${situation.cluster.release}`);
  const packages = [...KUBERNETES_PACKAGES, 'kubernetes-cni'];
  if (situation.facts.programs.includes('apt-get'))
    return [
      run('mkdir', '-p', '/etc/apt/keyrings'),
      download(`${base}/deb/Release.key`, APT_KEY),
      write(publicFile(FILES.aptSource, [`deb [signed-by=${APT_KEY}] ${base}/deb/ /`])),
      ...aptInstall('--allow-change-held-packages', ...packages),
      run('apt-mark', 'hold', ...KUBERNETES_PACKAGES),
    ];
  const source = [`baseurl=${base}/rpm/`, 'gpgcheck=1', `gpgkey=${base}/rpm/repodata/repomd.xml.key`, 'enabled=0'];
  return [
    write(publicFile(FILES.dnfSource, ['[kubernetes]', 'name=Kubernetes', ...source])),
    run('dnf', 'install', '--assumeyes', '--best', '--enablerepo=kubernetes', ...packages),
  ];
}

/** A new machine often runs its automatic updates, which hold dpkg's lock. */
const aptInstall = (...args: readonly string[]): readonly Step[] => [
  run('apt-get', 'update'),
  run('apt-get', 'install', '--yes', '-o', 'DPkg::Lock::Timeout=300', ...args),
];

const urlOf = ({ request }: Situation, place: string): string => `${request.mirror ?? 'https:/'}/${place}`;

const download = (url: string, path: string): Step =>
  run('curl', '-fsSL', '--retry', '3', '--connect-timeout', '20', '--create-dirs', '-o', path, url);

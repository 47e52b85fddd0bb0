/** The steps that install upstream's programs, with apt or else with dnf. */

import { minorOf, RELEASES, type Release } from '../apiserver/scheme/releases.ts';
import { COMPONENTS, downloadsOf, type Program, type ProgramName, packagesOf } from '../workloads/components.ts';
import { CONTAINERD_UNIT } from './containerd.ts';
import { publicFile } from './contents.ts';
import { SETUP_LIMITS } from './limits.ts';
import { kubeletReleaseOf, type MissingPackages, wantedVersionOf } from './missing-packages.ts';
import type { Choices, Facts, FileSpec, SetupState, Step } from './model.ts';
import { DOWNLOADS, FILES } from './places.ts';
import { curl, optional, remove, run, when, write } from './steps.ts';

const RUNC = '/usr/local/sbin/runc';
const APT_KEY = '/etc/apt/keyrings/keelson-kubernetes.asc';
const HELD = ['kubelet', 'kubeadm', 'kubectl'];
/** Otherwise dpkg asks about a file that the user has written, such as /etc/default/kubelet. */
const KEEP_FILES = '--force-confold';

type Source = Pick<Choices, 'mirror'>;

export const hasApt = ({ programs }: Facts): boolean => programs.includes('apt-get');

/** Returns the steps for a machine without Pods. It can do with an old runc if no new one can be had. */
export function installSteps(state: SetupState, missing: MissingPackages): readonly Step[] {
  const { facts, request } = state;
  const isRuncOptional = facts.programs.includes('runc') && request.versions?.runc === undefined;
  const required = isRuncOptional ? { ...missing, runc: [] } : missing;
  const runc = [...fetchSteps('runc', state), ...placeRunc(state)];
  return [
    ...basicSteps(state, missing),
    ...when(missing.kubelet.length > 0, ...sourceSteps(state)),
    ...when(isRuncOptional && missing.runc.length > 0, optional(runc, `${missing.runc.join()}, and stays`)),
    ...downloadSteps(state, required),
    ...replaceSteps(state, required),
  ];
}

/** Returns the steps that install the distribution's packages. */
export function basicSteps(
  { facts }: SetupState,
  { containerd, runc, kubelet, packages }: MissingPackages,
): readonly Step[] {
  const tools = when(containerd.length + runc.length + kubelet.length > 0, 'curl', 'tar');
  const wanted = [...packages, ...tools.filter((name) => !facts.programs.includes(name))];
  if (wanted.length === 0) return [];
  if (!hasApt(facts)) return [run('dnf', 'install', '--assumeyes', ...wanted)];
  return [run('apt-get', 'update'), ...aptInstall(...wanted)];
}

/** Returns the steps that select Kubernetes' packages. The key is fetched each time, because its copies expire. */
export function sourceSteps(state: SetupState): readonly Step[] {
  const { request, facts } = state;
  const release = kubeletReleaseOf(state);
  if (!hasApt(facts)) return [write(dnfSource(request, release))];
  return [
    keyStep(request, release),
    write(aptSource(request, release)),
    run('apt-get', 'update'),
    // An interrupted installation leaves them unheld.
    ...when(facts.isNode, run('apt-mark', 'hold', ...HELD)),
  ];
}

/**
 * Returns the step that fetches the signing key of Kubernetes' packages. It also tries the repositories of later
 * releases, even unknown ones, which are the likeliest to have a renewed key.
 */
function keyStep(source: Source, release: Release): Step {
  const keyOf = (each: string): string => `${urlOf(source, packagesOf(each))}/deb/Release.key`;
  const newest = Math.max(...RELEASES.map(minorOf)) + SETUP_LIMITS.laterReleases;
  const later = Array.from({ length: newest - minorOf(release) }, (_, i) => `1.${newest - i}`);
  return { type: 'key', path: APT_KEY, url: keyOf(release), otherUrls: later.map(keyOf) };
}

/** Returns the steps that fetch and verify programs, and change none. */
export const downloadSteps = (state: SetupState, missing: MissingPackages): readonly Step[] => [
  ...when(missing.containerd.length > 0, ...fetchSteps('containerd', state)),
  ...when(missing.runc.length > 0, ...fetchSteps('runc', state)),
  ...when(missing.kubelet.length > 0 && state.facts.isNode, ...kubernetesSteps(state, { onlyDownloads: true })),
];

/** Returns the steps that put the downloaded programs in place. */
export const replaceSteps = (state: SetupState, missing: MissingPackages): readonly Step[] => [
  ...when(missing.containerd.length > 0, ...placeContainerd(state)),
  ...when(missing.runc.length > 0, ...placeRunc(state)),
  ...when(missing.kubelet.length > 0, ...kubernetesSteps(state, { onlyDownloads: false })),
];

export const aptSource = (source: Source, release: Release): FileSpec =>
  publicFile(FILES.aptSource, [`deb [signed-by=${APT_KEY}] ${urlOf(source, packagesOf(release))}/deb/ /`]);

export function dnfSource(source: Source, release: Release): FileSpec {
  const base = `${urlOf(source, packagesOf(release))}/rpm/`;
  const lines = [`baseurl=${base}`, 'gpgcheck=1', `gpgkey=${base}repodata/repomd.xml.key`, 'enabled=0'];
  return publicFile(FILES.dnfSource, ['[kubernetes]', 'name=Kubernetes', ...lines]);
}

/** Returns the steps of `apt-get install`, which refuses to work after an interrupted dpkg. */
export const aptInstall = (...args: readonly string[]): readonly Step[] => [
  optional([run('dpkg', '--configure', '--pending', KEEP_FILES)], 'apt may repair that'),
  run('apt-get', 'install', '--yes', '-o', `Dpkg::Options::=${KEEP_FILES}`, ...args),
];

function filesOf(name: ProgramName, state: SetupState) {
  const version = wantedVersionOf(name, state).join('.');
  const program: Program = COMPONENTS.programs[name];
  const { architecture } = state.facts;
  const { file, checksums } = program.filesOf(version, architecture);
  const base = urlOf(state.request, downloadsOf(name, version));
  const [, chosen] = state.request.versions?.[name]?.split('@sha256:') ?? [];
  const sha256 = chosen ?? (version === program.version ? program.sha256[architecture] : undefined);
  return { url: `${base}/${file}`, checksumsUrl: `${base}/${checksums}`, path: `${DOWNLOADS}/${file}`, sha256 };
}

function fetchSteps(name: ProgramName, state: SetupState): readonly Step[] {
  const { url, checksumsUrl, path, sha256 } = filesOf(name, state);
  const list = `${DOWNLOADS}/checksums`;
  if (sha256 !== undefined) return [download(url, path), { type: 'verify', path, expected: { sha256 } }];
  return [download(url, path), download(checksumsUrl, list), { type: 'verify', path, expected: { list } }];
}

function placeContainerd(state: SetupState): readonly Step[] {
  const { path } = filesOf('containerd', state);
  return [
    write(publicFile(FILES.unpacking, [])),
    write(CONTAINERD_UNIT),
    run('tar', '-C', '/usr/local', '--no-same-owner', '--no-overwrite-dir', '-xzf', path),
    run('sync', '--file-system', '/usr/local/bin'),
    remove(FILES.unpacking),
    run('rm', path),
  ];
}

/** Returns the steps that install runc. Running containers use it for each probe, so one rename replaces it. */
function placeRunc(state: SetupState): readonly Step[] {
  const { path } = filesOf('runc', state);
  return [
    run('install', '-D', path, `${RUNC}.new`),
    run('sync', `${RUNC}.new`),
    write(publicFile(FILES.runcMark, [`# keelson setup update replaces ${RUNC} while this file exists.`])),
    run('mv', `${RUNC}.new`, RUNC),
    run('rm', path),
  ];
}

/**
 * Returns the steps that install or only download Kubernetes' packages. They are held, because a node must be drained
 * before its kubelet is upgraded.
 */
function kubernetesSteps(
  { facts, request }: SetupState,
  { onlyDownloads }: { onlyDownloads: boolean },
): readonly Step[] {
  const version = request.versions?.kubelet;
  const pinned = (name: string): string => (hasApt(facts) ? `${name}=${version}-*` : `${name}-${version}`);
  const packages = [...(version === undefined ? HELD : HELD.map(pinned)), 'kubernetes-cni'];
  if (!hasApt(facts)) {
    const flags = ['--assumeyes', '--best', '--enablerepo=kubernetes', ...when(onlyDownloads, '--downloadonly')];
    return [run('dnf', 'install', ...flags, ...packages)];
  }
  const flags = ['--allow-change-held-packages', ...when(version !== undefined, '--allow-downgrades')];
  if (onlyDownloads) return aptInstall('--download-only', ...flags, ...packages);
  return [...aptInstall(...flags, ...packages), run('apt-mark', 'hold', ...HELD)];
}

const urlOf = ({ mirror }: Source, place: string): string => `${mirror ?? 'https:/'}/${place}`;

const download = (url: string, path: string): Step => run(...curl(url, path));

/** Decides which of upstream's programs a machine lacks. */

import { minorOf, RELEASES, type Release } from '../apiserver/scheme/releases.ts';
import { assert } from '../base/assert.ts';
import { isOlder, type Version, versionIn } from '../base/semantic-version.ts';
import { COMPONENTS, imageOf, oldestContainerdFor } from '../workloads/components.ts';
import type { Facts, Installable, SetupState } from './model.ts';
import { FILES, NODE } from './places.ts';
import { isUnfinished, stateOf, when } from './steps.ts';

/** A kubelet may be this many releases older than the API. Source: Kubernetes' version skew policy. */
export const MAX_SKEW = 3;

/** What is wrong with each program, as clauses. The kubelet stands for all of Kubernetes' packages. */
export interface MissingPackages extends Readonly<Record<Installable, readonly string[]>> {
  /** The names of the distribution's packages. */
  readonly packages: readonly string[];
}

/** Returns the programs that are missing or too old, and for an update also those of setup's that are outdated. */
export function findMissingPackages(state: SetupState): MissingPackages {
  const { facts, cluster, request } = state;
  const { versions, programs, units } = facts;
  const oldest: Version = [1, minorOf(cluster.release) - MAX_SKEW, 0];
  const kubelet = [
    ...checkOldest('kubelet', units['kubelet'] ? versions.kubelet : undefined, oldest),
    ...checkOldest('kubeadm', versions.kubeadm, oldest),
    ...when(request.role === 'master' && !programs.includes('kubectl'), 'kubectl is missing'),
    ...when(!facts.hasCniPrograms, `the programs in ${NODE.cniPrograms} are missing`),
    ...checkWanted('kubelet', state),
    ...when(
      request.installs && request.update !== undefined && isUnfinished(facts, 'kubernetes'),
      "the installation of Kubernetes' packages was interrupted",
    ),
  ];
  const [, minor] = (kubelet.length === 0 && versions.kubelet) || wantedVersionOf('kubelet', state);
  const containerd = [
    ...checkOldest('containerd', units['containerd'] ? versions.containerd : undefined, oldestContainerdFor(minor)),
    ...when(stateOf(facts, FILES.unpacking) === 'own', 'the installation of containerd was interrupted'),
    ...checkWanted('containerd', state),
  ];
  const mayReplaceRunc = request.installs && !isInstalledByHand('runc', facts) && (!facts.isNode || !!request.update);
  const runc = [
    ...when(!programs.includes('runc'), 'runc is missing'),
    ...when(mayReplaceRunc && hasEscapes(versions.runc), `runc ${versions.runc?.join('.')} has container escapes`),
    ...checkWanted('runc', state),
  ];
  const packages = [
    ...when(!programs.includes('iptables'), 'iptables'),
    ...when(facts.missingModules.length > 0 && !programs.includes('modprobe'), 'kmod'),
  ];
  return { containerd, runc, kubelet, packages };
}

/** Returns the version that setup installs. The kubelet's is the newest that is known of its release. */
export function wantedVersionOf(name: Installable, { request, cluster, offeredKubelet }: SetupState): Version {
  const usual =
    name === 'kubelet' ? (offeredKubelet ?? imageOf('kube-proxy', cluster.release)) : COMPONENTS.programs[name].version;
  const version = versionIn(request.versions?.[name] ?? usual);
  assert(version !== undefined, 'versions are validated');
  return version;
}

/** Returns the version that the machine has after the installation. */
export function finalVersionOf(name: Installable, state: SetupState, missing: MissingPackages): Version {
  const isKept = !state.request.installs || missing[name].length === 0;
  return (isKept && state.facts.versions[name]) || wantedVersionOf(name, state);
}

/** Returns the release whose packages the machine gets. */
export const kubeletReleaseOf = ({ request, cluster }: SetupState): Release =>
  RELEASES.find((release) => request.versions?.kubelet?.startsWith(`${release}.`)) ?? cluster.release;

/** Reports whether setup has installed a program, and therefore updates it. */
export function isManaged(name: Installable, facts: Facts): boolean {
  const marks = {
    containerd: [FILES.containerdUnit],
    runc: [FILES.runcMark],
    kubelet: [FILES.aptSource, FILES.dnfSource],
  };
  return marks[name].some((path) => stateOf(facts, path) === 'own');
}

/** Reports whether the user has put a program where setup would put its own. */
export function isInstalledByHand(name: 'containerd' | 'runc', facts: Facts): boolean {
  const isLocal = facts.paths[name].startsWith('/usr/local/') || facts.units[name]?.startsWith('/etc/') === true;
  return isLocal && !isManaged(name, facts);
}

/** Reports whether a runc lacks the fixes of CVE-2025-31133, -52565 and -52881. */
export const hasEscapes = (version: Version | undefined): boolean =>
  version !== undefined && isOlder(version, version[1] === 3 ? [1, 3, 3] : [1, 2, 8]);

function checkOldest(name: string, found: Version | undefined, oldest: Version): readonly string[] {
  if (found === undefined) return [`${name} is missing`];
  return when(isOlder(found, oldest), `${name} ${found.join('.')} is older than ${oldest.slice(0, 2).join('.')}`);
}

/**
 * Returns a clause if an installed program must be replaced by the wanted version. On a node, only an update replaces a
 * working program, because only it drains. Only a flag selects an older version.
 */
function checkWanted(name: Installable, state: SetupState): readonly string[] {
  const { request, facts } = state;
  const found = facts.versions[name];
  if (found === undefined || !request.installs || (facts.isNode && request.update === undefined)) return [];
  const wanted = wantedVersionOf(name, state);
  const differs =
    request.versions?.[name] === undefined
      ? request.update !== undefined && isManaged(name, facts) && isOlder(found, wanted)
      : found.join() !== wanted.join();
  return when(differs, `${name} ${found.join('.')} is not ${wanted.join('.')}`);
}

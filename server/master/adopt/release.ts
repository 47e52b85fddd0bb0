/** The release of a kubeadm cluster, and the one that it gets. */
import type { Node } from '../../../apiserver/api/core/node.ts';
import {
  minorOf,
  NEWEST_RELEASE,
  RELEASES,
  type Release,
  UNRECORDED_RELEASE,
} from '../../../apiserver/scheme/releases.ts';
import { shell } from '../../../base/shell-word.ts';
import type { Findings } from '../../kubeadm/findings.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import type { Component, Manifest } from '../../kubeadm/manifests.ts';
import { findSkew, minorIn } from '../settings/upgrade/skew.ts';
import { RELEASE_FLAG } from '../state/settings/release.ts';

interface Adopted {
  readonly apiServer: Manifest;
  readonly release: Release;
  readonly kept: readonly Component[];
}

/** Returns the minor release whose API a kube-apiserver serves, or NaN. */
export const servedMinorOf = ({ flags, image }: Manifest): number => minorIn(flags.get(RELEASE_FLAG) ?? image);

/** Returns the oldest release that has everything of a kube-apiserver's, if there is one. */
const closestTo = (apiServer: Manifest): Release | undefined =>
  RELEASES.find((release) => minorOf(release) >= servedMinorOf(apiServer));

/** Returns the release of an adopted cluster if the user names none: like every existing store, it keeps its own. */
export const defaultReleaseOf = (apiServer: Manifest): Release => closestTo(apiServer) ?? UNRECORDED_RELEASE;

/** Compares the release of the control plane with the one that Keelson will serve. */
export function checkVersion({ apiServer, release, kept }: Adopted, findings: Findings): void {
  const minor = servedMinorOf(apiServer);
  const target = minorOf(release);
  const closest = closestTo(apiServer);
  const { oldestMinor } = ADOPT_LIMITS;
  const range = `Keelson adopts Kubernetes 1.${oldestMinor} to ${NEWEST_RELEASE}`;
  const advice = closest === release ? '' : `, or add ${shell`--${RELEASE_FLAG}=${String(closest)}`}`;
  if (Number.isNaN(minor))
    findings.note('version', `the image ${apiServer.image} names no release; ${range}, and will serve ${release}`);
  else if (minor < oldestMinor || closest === undefined) findings.block('version', `this is 1.${minor}, but ${range}`);
  else if (minor > target) findings.block('version', `this is 1.${minor}, but --${RELEASE_FLAG} is ${release}`);
  else if (minor < target)
    findings.note(
      'version',
      `the API changes from 1.${minor} to ${release}; use no newer fields while you may want to go back${advice}`,
    );
  for (const component of minor < target - 1 ? kept : [])
    findings.note(
      component,
      `Kubernetes supports it only from 1.${target - 1} on with this API; upgrade its image afterwards`,
    );
}

/** Checks that a node's kubelet is not too old for the release. */
export function checkKubelet(node: Node, release: Release, findings: Findings): void {
  const skew = findSkew(node, release);
  if (skew?.isTooOld) findings.block(`node ${node.metadata.name}`, skew.message);
}

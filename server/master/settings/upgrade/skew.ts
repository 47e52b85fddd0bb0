import type { Node } from '../../../../apiserver/api/core/node.ts';
import { minorOf, type Release } from '../../../../apiserver/scheme/releases.ts';
import { isOlder, versionIn } from '../../../../base/semantic-version.ts';
import { oldestContainerdFor, oldestWorkingContainerdFor } from '../../../../workloads/components.ts';
import { UPGRADE_LIMITS } from './limits.ts';

/** Returns the minor release in a version, an image or a value of --emulated-version, or NaN. */
export const minorIn = (text: string): number => Number(/(?:^|[:=])v?1\.(\d+)(?:\.|$)/.exec(text)?.[1]);

/** Returns why Kubernetes does not support a node's kubelet with a release. Source: its version skew policy. */
export function findSkew(
  { status }: Node,
  release: Release,
): { readonly isTooOld: boolean; readonly message: string } | undefined {
  const version = status.nodeInfo?.kubeletVersion ?? '';
  // A simulated node has the version of the API server that registered it.
  if (version.endsWith('+keelson')) return undefined;
  const minor = minorIn(version);
  const oldest = minorOf(release) - UPGRADE_LIMITS.kubeletSkew;
  if (minor < oldest)
    return { isTooOld: true, message: `its kubelet is 1.${minor}; upgrade it to 1.${oldest} or later` };
  if (minor > minorOf(release))
    return { isTooOld: false, message: `its kubelet is 1.${minor}, and must not be newer than ${release}` };
  return undefined;
}

/** Returns why a node's containerd is too old for the kubelet of a release, and whether that still runs on it. */
export function findOldRuntime(
  { status }: Node,
  release: Release,
): { readonly works: boolean; readonly message: string } | undefined {
  const runtime = status.nodeInfo?.containerRuntimeVersion ?? '';
  const version = runtime.startsWith('containerd:') ? versionIn(runtime) : undefined;
  const oldest = oldestContainerdFor(minorOf(release));
  if (version === undefined || !isOlder(version, oldest)) return undefined;
  return {
    works: !isOlder(version, oldestWorkingContainerdFor(minorOf(release))),
    message: `its containerd is ${version.join('.')}; upgrade it to ${oldest[0]}.${oldest[1]} or later`,
  };
}

import type { JsonObject } from './scheme/json.ts';
import { minorOf, type Release, UNRECORDED_RELEASE } from './scheme/releases.ts';

/** Returns a release as kubeadm and image tags name it. */
export const kubernetesVersionOf = (release: Release): string => `v${release}.0`;

/** Returns the version that a server of the release reports. */
export const gitVersionOf = (release: Release): string => `${kubernetesVersionOf(release)}+keelson`;

/**
 * GET /version. kube-apiserver reports its program's release in `minor` and `gitVersion`, even while it emulates
 * another. Most clients read only those, so here they are the served release too. The numbers are plain integers.
 */
export function versionDocument(release = UNRECORDED_RELEASE): JsonObject {
  const minor = minorOf(release);
  return {
    major: '1',
    minor: String(minor),
    emulationMajor: '1',
    emulationMinor: String(minor),
    minCompatibilityMajor: '1',
    minCompatibilityMinor: String(minor - 1),
    gitVersion: gitVersionOf(release),
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: '',
    compiler: 'node',
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  };
}

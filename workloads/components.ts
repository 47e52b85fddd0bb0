/** The other projects' programs and images that Keelson installs. `npm run downloads` tries all of them. */

import type { Release } from '../apiserver/scheme/releases.ts';
import type { Version } from '../base/semantic-version.ts';

/** A program that is a file of a release on GitHub. */
export interface Program {
  readonly repository: string;
  readonly version: string;
  /** Why the version is known to exist. */
  readonly evidence: string;
  /** By architecture. Without one, a download is compared with the release's file of checksums. */
  readonly sha256: Readonly<Record<string, string>>;
  filesOf(version: string, architecture: string): { readonly file: string; readonly checksums: string };
}

interface Image {
  readonly repository: string;
  readonly tag: string | Readonly<Record<Release, string>>;
  readonly evidence: string;
}

export const COMPONENTS = {
  programs: {
    containerd: {
      repository: 'containerd/containerd',
      version: '2.3.9',
      evidence: 'the Go module github.com/containerd/containerd/v2 has this tag, of 2026-12-22',
      sha256: {},
      filesOf(version, architecture) {
        const file = `containerd-${version}-linux-${architecture}.tar.gz`;
        return { file, checksums: `${file}.sha256sum` };
      },
    },
    runc: {
      repository: 'opencontainers/runc',
      version: '1.4.5',
      evidence: 'the Go module github.com/opencontainers/runc has this tag, of 2026-12-18',
      sha256: {},
      filesOf: (_version, architecture) => ({ file: `runc.${architecture}`, checksums: 'runc.sha256sum' }),
    },
  },
  images: {
    busybox: {
      repository: 'docker.io/library/busybox',
      tag: '1.37',
      evidence: "Kubernetes' test images are built from this release",
    },
    'kube-proxy': {
      repository: 'registry.k8s.io/kube-proxy',
      tag: { '1.34': 'v1.34.13', '1.35': 'v1.35.12', '1.36': 'v1.36.8', '1.37': 'v1.37.4', '1.38': 'v1.38.0' },
      evidence: 'the Go module k8s.io/kube-proxy has the corresponding tags',
    },
    coredns: {
      repository: 'registry.k8s.io/coredns/coredns',
      tag: { '1.34': 'v1.12.1', '1.35': 'v1.12.1', '1.36': 'v1.12.1', '1.37': 'v1.14.6', '1.38': 'v1.14.6' },
      evidence: 'kubeadm 1.34 and 1.37 install them',
    },
    flannel: { repository: 'ghcr.io/flannel-io/flannel', tag: 'v0.28.9', evidence: "Flannel's manifest names it" },
    'flannel-cni-plugin': {
      repository: 'ghcr.io/flannel-io/flannel-cni-plugin',
      tag: 'v1.9.1-flannel3',
      evidence: "Flannel's manifest names it",
    },
    'kube-router': {
      repository: 'docker.io/cloudnativelabs/kube-router',
      tag: 'v2.12.1',
      evidence:
        'its manifests name the repository, to which its workflow pushes each release; the Go module has this tag',
    },
  },
} as const satisfies { programs: Record<string, Program>; images: Record<string, Image> };

export type ProgramName = keyof typeof COMPONENTS.programs;
export type ImageName = keyof typeof COMPONENTS.images;

/** The annotation of a Node with the version of Keelson whose `setup` last completed on the machine. */
export const SETUP_VERSION_ANNOTATION = 'setup.keelson/version';

/** The annotation of a Node with the names of the risks that setup has found, and that the user has not accepted. */
export const SETUP_RISKS_ANNOTATION = 'setup.keelson/risks';

/** Distinguishes the cordon of `setup update` from one that the user wants to keep. */
export const SETUP_CORDON_ANNOTATION = 'setup.keelson/cordoned';

/** Returns the image that a cluster of this release gets by default. */
export function imageOf(name: ImageName, release: Release): string {
  const { repository, tag } = COMPONENTS.images[name];
  return `${repository}:${typeof tag === 'string' ? tag : tag[release]}`;
}

/** Returns the oldest containerd that is supported with a kubelet of this minor version. */
export const oldestContainerdFor = (minor: number): Version => (minor >= 36 ? [2, 0, 0] : [1, minor === 35 ? 7 : 6, 0]);

/** Returns the oldest one on which that kubelet runs. Source: KEP-4033, whose fallback for 1.x lasts until 1.38. */
export const oldestWorkingContainerdFor = (minor: number): Version =>
  oldestContainerdFor(minor >= 38 ? minor : Math.min(minor, 35));

/** Returns the location of Kubernetes' signed packages, which has all patches of the release. */
export const packagesOf = (release: string): string => `pkgs.k8s.io/core:/stable:/v${release}`;

/** Returns the location of a program's files. */
export const downloadsOf = (name: ProgramName, version: string): string =>
  `github.com/${COMPONENTS.programs[name].repository}/releases/download/v${version}`;

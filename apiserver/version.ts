import type { JsonObject } from './scheme/json.ts';

/** The Kubernetes minor release whose API is served. */
const MAJOR = '1';
const MINOR = '36';

/** The release as kubeadm and image tags name it. */
export const KUBERNETES_RELEASE = `v${MAJOR}.${MINOR}.0`;

/** GET /version. major and minor are plain integers: clients compute with them. */
export function versionDocument(): JsonObject {
  return {
    major: MAJOR,
    minor: MINOR,
    gitVersion: `${KUBERNETES_RELEASE}+keelson`,
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: '',
    compiler: 'node',
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  };
}

import { DEFAULT_RELEASE, NEWEST_RELEASE, RELEASES } from '../../apiserver/scheme/releases.ts';
import type { Blocks } from './markdown.ts';

/** Returns the sentence that names the supported releases of Kubernetes. */
export function releaseBlocks(): Blocks {
  const range = `${RELEASES[0]} to ${NEWEST_RELEASE}`;
  return {
    releases: `Keelson serves the API of Kubernetes ${range}, and a new cluster gets ${DEFAULT_RELEASE} by default.`,
  };
}

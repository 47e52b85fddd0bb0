/** The Kubernetes releases whose API a server can serve, oldest first. */
export const RELEASES = ['1.34', '1.35', '1.36', '1.37', '1.38'] as const;
export type Release = (typeof RELEASES)[number];

/** The release of a new cluster. An existing one keeps the release that its store records. */
export const DEFAULT_RELEASE: Release = '1.37';
/** The release of stored data that records none. It never changes. */
export const UNRECORDED_RELEASE: Release = '1.36';
export const NEWEST_RELEASE: Release = '1.38';

/** Returns the minor version: 36 for 1.36. */
export const minorOf = (release: Release): number => Number(release.split('.')[1]);

/** The Kubernetes releases whose API a server can serve, oldest first. */
export const RELEASES = ['1.34', '1.35', '1.36', '1.37', '1.38'] as const;
export type Release = (typeof RELEASES)[number];

/** The release without --emulated-version. It never changes, so that a new package never changes the API. */
export const DEFAULT_RELEASE: Release = '1.36';
export const NEWEST_RELEASE: Release = '1.38';
/** The release that `keelson setup` gives a machine without a kubelet. `packaging/config.yaml` names it too. */
export const SETUP_RELEASE: Release = '1.37';

/** Returns the minor version: 36 for 1.36. */
export const minorOf = (release: Release): number => Number(release.split('.')[1]);

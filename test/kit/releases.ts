/** The commit of each earlier release that has masters, oldest first. */
export const RELEASES = {
  '0.2.0': '7df6e1bd',
  '0.3.0': 'e19d2df6',
  '0.4.0': 'd13e4f8e',
  '0.5.0': 'fd463747',
  '0.6.0': '9b1dd6f8',
  '0.7.0': '8980ad68',
} as const;

/** The version of a release. */
export type Release = keyof typeof RELEASES;

/** All versions in `RELEASES`, oldest first. */
export const VERSIONS = Object.keys(RELEASES) as readonly Release[];

/** The previous release: the only one that tests build, and from which a rolling upgrade starts. */
export const LATEST_RELEASE = VERSIONS.at(-1) as Release;

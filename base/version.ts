import { isOlder, versionIn } from './semantic-version.ts';

/** The version of this package; the same as in package.json, which a test compares. */
export const VERSION = '0.8.0';

/** The oldest release that runs beside this one. An older cluster must be upgraded to it first. */
export const PREVIOUS_RELEASE = '0.7.0';

/** Reports whether a text names a version before `PREVIOUS_RELEASE`. */
export function isUnsupported(text: string): boolean {
  const version = versionIn(text);
  const oldest = versionIn(PREVIOUS_RELEASE);
  return version !== undefined && oldest !== undefined && isOlder(version, oldest);
}

/** Returns the refusal for a machine or a server that has a release before `PREVIOUS_RELEASE`. */
export const describeUnsupported = (subject: string): string =>
  `${subject} has a release of Keelson before ${PREVIOUS_RELEASE}; install ${PREVIOUS_RELEASE} there first`;

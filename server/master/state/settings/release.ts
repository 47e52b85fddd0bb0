/** The Kubernetes release among the cluster's values. Only founding and `keelson upgrade` set it. */
import { minorOf, RELEASES, type Release, UNRECORDED_RELEASE } from '../../../../apiserver/scheme/releases.ts';
import { UsageError } from '../../../../config/usage-error.ts';
import { applyChanges, textIn, type Values } from './values.ts';

/** The setting through which a master's API server gets the release. */
export const RELEASE_FLAG = 'emulated-version';

/**
 * The key of the Kubernetes release in the settings' values, which omit `UNRECORDED_RELEASE`. It differs from the flag's
 * name, so that no master's own flag overrides it.
 */
export const RELEASE_KEY = 'kubernetes-release';

/** Returns the release of the values. A later Keelson may have written one that this one does not know. */
export const releaseIn = (values: Values): Release => (textIn(values, RELEASE_KEY) || UNRECORDED_RELEASE) as Release;

/** Returns the release of the values. Errors: UsageError if this Keelson cannot serve it. */
export function requireRelease(values: Values): Release {
  const release = releaseIn(values);
  if (RELEASES.includes(release)) return release;
  throw new UsageError(
    `the cluster serves Kubernetes ${release}, but this Keelson only ${RELEASES.join(', ')}; install the version of the other masters`,
  );
}

/** Returns the values that record a release. */
export const releaseValues = (release: Release): Readonly<Record<string, string>> =>
  release === UNRECORDED_RELEASE ? {} : { [RELEASE_KEY]: release };

export const withoutRelease = (values: Values): Values => applyChanges(values, { [RELEASE_KEY]: null });

export const withRelease = (values: Values, release: Release): Values => ({
  ...withoutRelease(values),
  ...releaseValues(release),
});

/** The release as the record shows it without a key. */
export interface ReleaseState {
  readonly current: Release;
  /** The release to which the masters are changing. */
  readonly next?: Release | undefined;
  /** The release that an unfinished `keelson upgrade` has left. */
  readonly former?: Release | undefined;
}

/** Returns the release of a record. Keelson 0.3.0 writes records without one. */
export const releaseStateOf = (record: { readonly release?: ReleaseState } | undefined): ReleaseState =>
  record?.release ?? { current: UNRECORDED_RELEASE };

/** Returns the release that serves all objects of a store, even if it was saved in the middle of a change. */
export const releaseOfData = ({ current, next = current }: ReleaseState): Release =>
  minorOf(next) > minorOf(current) ? next : current;

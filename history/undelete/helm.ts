import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { isKind, type Located } from '../objects.ts';

/**
 * Helm keeps one record for each version of a release: a Secret, or a ConfigMap with that storage driver. An uninstall
 * marks the newest record, deletes the objects, and then deletes all records. Source: helm pkg/action/uninstall.go.
 */

/** Reports whether an object is a record of a release. */
export const isRecord = (place: Located, { metadata }: KubeObject): boolean =>
  isKind(place, 'Secret', 'ConfigMap') &&
  place.name.startsWith('sh.helm.release.v1.') &&
  metadata?.labels?.['owner'] === 'helm';

const statusOf = (place: Located, object: KubeObject): string | undefined =>
  isRecord(place, object) ? object.metadata?.labels?.['status'] : undefined;

/** Reports whether an object is the record that an uninstall has marked. */
export const isUninstalling = (place: Located, object: KubeObject): boolean =>
  statusOf(place, object) === 'uninstalling';

/** Reports whether Helm deletes an object during upgrades: a hook, or the record of an old version. */
export const isHelmCleanup = (place: Located, object: KubeObject): boolean =>
  object.metadata?.annotations?.['helm.sh/hook'] !== undefined ||
  ['superseded', 'failed'].includes(statusOf(place, object) ?? '');

/** Returns `NAMESPACE/NAME` of the release to which an object or a record belongs. */
export function releaseOf(place: Located, object: KubeObject): string | undefined {
  const { labels, annotations } = object.metadata ?? {};
  if (isRecord(place, object)) return `${place.namespace}/${labels?.['name']}`;
  const name = annotations?.['meta.helm.sh/release-name'];
  return name && `${annotations?.['meta.helm.sh/release-namespace']}/${name}`;
}

import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { endsUndelete } from '../../history/changes.ts';
import { changesBetween } from '../../kube-client/objects/changes.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { writersOf } from '../../kube-client/objects/writers.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { Version } from '../page/contract.ts';

/**
 * Returns a version's changes and the managers that made them. `before` is undefined for the first version. Status
 * changes are included only if nothing else changed.
 */
export function versionOf(object: StoredObject, before: StoredObject | undefined): Version {
  const all = before === undefined ? [] : changesBetween(before, object);
  const wanted = all.filter(({ path }) => !/^status\b/.test(path));
  const changes = wanted.length > 0 ? wanted : all;
  return {
    resourceVersion: object.metadata.resourceVersion ?? '',
    writers: endsUndelete((before ?? {}) as KubeObject, object as KubeObject) ? [] : writersOf(object, before),
    changes: changes.slice(0, CONSOLE_LIMITS.maxChanges),
    moreChanges: Math.max(0, changes.length - CONSOLE_LIMITS.maxChanges),
    statusOnly: before !== undefined && wanted.length === 0,
  };
}

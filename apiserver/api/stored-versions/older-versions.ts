import type { ResourceDefinition, StoredVersion } from '../../registry/definition.ts';
import { apiVersionOf } from '../../scheme/decode.ts';
import { KINDS } from '../kinds.ts';
import { OLD_VERSIONS } from '../old-versions.ts';

/** The versions that can be served although objects are stored in another. Each has its shape and conversion already. */
const VIEWS = [...KINDS, ...OLD_VERSIONS].filter(
  ({ version, storageVersion, storageGroup }) => version !== storageVersion || storageGroup !== undefined,
);

/** Returns all older versions in which a store may contain objects of a kind, by apiVersion. */
export function olderVersionsOf({ group, kind, olderVersions = {} }: ResourceDefinition): Map<string, StoredVersion> {
  const found = new Map<string, StoredVersion>();
  for (const [name, older] of Object.entries(olderVersions))
    found.set(name.includes('/') ? name : `${group}/${name}`, older);
  for (const view of VIEWS.filter((one) => (one.storageGroup ?? one.group) === group && one.kind === kind)) {
    const { schema, convert, storageVersion } = view;
    found.set(apiVersionOf(view), {
      schema,
      upgrade: (object) =>
        convert?.(Object.assign(object, { apiVersion: apiVersionOf(view) }), storageVersion) ?? object,
    });
  }
  return found;
}

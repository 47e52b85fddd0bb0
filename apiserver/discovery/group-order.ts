import type { RemoteVersion } from '../aggregation/remote-version.ts';
import { defaultPriority, type Priority } from '../api/apiregistration/priorities.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { compareVersions } from '../scheme/version-order.ts';

export interface ServedVersion {
  readonly version: string;
  /** The resources, sorted by name. */
  readonly resources: readonly ResourceDefinition[];
  /** Set if another server serves this version. `resources` is then empty. */
  readonly remote?: RemoteVersion;
}

export interface ServedGroup {
  readonly group: string;
  /** The versions, most preferred first. */
  readonly versions: readonly ServedVersion[];
}

/**
 * Definitions by group and version, in the order in which discovery shows them: by priority, then by name.
 * `priorities` are those that APIServices set, by their name.
 */
export function servedGroups(
  definitions: readonly ResourceDefinition[],
  remotes: readonly RemoteVersion[] = [],
  priorities: ReadonlyMap<string, Priority> = new Map(),
): readonly ServedGroup[] {
  const groups = new Map<string, Map<string, ResourceDefinition[]>>();
  for (const definition of definitions) {
    const versions = groups.get(definition.group) ?? new Map<string, ResourceDefinition[]>();
    groups.set(definition.group, versions);
    const resources = versions.get(definition.version) ?? [];
    versions.set(definition.version, resources);
    resources.push(definition);
  }
  for (const { group, version } of remotes)
    groups.set(group, (groups.get(group) ?? new Map<string, ResourceDefinition[]>()).set(version, []));
  const priorityOf = (group: string, version: string): Priority =>
    priorities.get(`${version}.${group}`) ?? defaultPriority(group, version);
  const rankOf = (group: string): number =>
    [...(groups.get(group)?.keys() ?? [])].reduce(
      (rank, version) => Math.max(rank, priorityOf(group, version).group),
      0,
    );
  return [...groups]
    .sort(([a], [b]) => rankOf(b) - rankOf(a) || (a < b ? -1 : 1))
    .map(([group, versions]) => ({
      group,
      versions: [...versions]
        .sort(([a], [b]) => priorityOf(group, b).version - priorityOf(group, a).version || compareVersions(a, b))
        .map(([version, resources]) => {
          const remote = remotes.find((one) => one.group === group && one.version === version);
          const sorted = resources.sort((a, b) => (a.plural < b.plural ? -1 : 1));
          return { version, resources: sorted, ...(remote === undefined ? {} : { remote }) };
        }),
    }));
}

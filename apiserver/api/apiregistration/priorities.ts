import { ownOf } from '../../scheme/json.ts';
/** The rank of a version's group among groups, and of the version within it. Higher ones come first. */
export interface Priority {
  readonly group: number;
  readonly version: number;
}

const byVersion = (group: number, versions: Readonly<Record<string, number>> = { v1: 15 }) => ({ group, versions });

/**
 * The order in which clients prefer groups and versions, as kube-apiserver registers them. Source:
 * controlplane/apiserver/aggregator.go.
 */
const PRIORITIES: Readonly<Record<string, ReturnType<typeof byVersion>>> = {
  '': byVersion(18_000, { v1: 1 }),
  apps: byVersion(17_800),
  'events.k8s.io': byVersion(17_750),
  'authentication.k8s.io': byVersion(17_700),
  'authorization.k8s.io': byVersion(17_600),
  autoscaling: byVersion(17_500, { v1: 15, v2: 30 }),
  batch: byVersion(17_400),
  'certificates.k8s.io': byVersion(17_300),
  'networking.k8s.io': byVersion(17_200),
  policy: byVersion(17_100),
  'rbac.authorization.k8s.io': byVersion(17_000),
  'storage.k8s.io': byVersion(16_800),
  'admissionregistration.k8s.io': byVersion(16_700),
  'apiextensions.k8s.io': byVersion(16_700),
  'scheduling.k8s.io': byVersion(16_600),
  'coordination.k8s.io': byVersion(16_500),
  'node.k8s.io': byVersion(16_300),
  'discovery.k8s.io': byVersion(16_200),
  'resource.k8s.io': byVersion(16_200, { v1: 21 }),
  'flowcontrol.apiserver.k8s.io': byVersion(16_100, { v1: 21 }),
  'storagemigration.k8s.io': byVersion(15_800),
};

/** The priority of a built-in version; undefined: it has no APIService (apiregistration.k8s.io itself). */
export function builtInPriority(group: string, version: string): Priority | undefined {
  const found = Object.hasOwn(PRIORITIES, group) ? PRIORITIES[group] : undefined;
  const rank = found?.versions[version];
  return found === undefined || rank === undefined ? undefined : { group: found.group, version: rank };
}

/** The priority of the versions of custom resources. */
export const CUSTOM_PRIORITY: Priority = { group: 1000, version: 100 };

/** Returns the priority of a version for which no APIService of a user sets one. */
export function defaultPriority(group: string, version: string): Priority {
  if (group === 'apiregistration.k8s.io') return { group: Number.MAX_SAFE_INTEGER, version: 0 };
  const found = ownOf(PRIORITIES, group);
  return found === undefined ? CUSTOM_PRIORITY : { group: found.group, version: ownOf(found.versions, version) ?? 0 };
}

/** The label of the APIServices that the server maintains for its own versions. */
export const AUTOMANAGED = 'kube-aggregator.kubernetes.io/automanaged';

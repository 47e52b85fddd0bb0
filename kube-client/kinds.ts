import type { KubeClient } from './client.ts';

/** A resource that can be listed. */
export interface Kind {
  readonly kind: string;
  /** `deployments.apps`, as kubectl names it. */
  readonly resource: string;
  readonly namespaced: boolean;
  /** The group version's path, such as `/apis/apps/v1`. `plural` follows it, such as `deployments`. */
  readonly root: string;
  readonly plural: string;
  readonly group: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
}

/** The resources of a cluster, and the groups whose API server does not respond, so that theirs may be missing. */
export interface Discovery {
  readonly kinds: readonly Kind[];
  readonly staleGroups: readonly string[];
}

const DISCOVERY = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
/** Events are shown beside their objects. The other resources are computed on request and are not stored. */
const LEFT_OUT = ['events', 'events.events.k8s.io', 'componentstatuses', 'pods.metrics.k8s.io', 'nodes.metrics.k8s.io'];

/** Returns the cluster's resources, each in its group's preferred version. Errors: StatusError. */
export const readKinds = async (api: KubeClient): Promise<readonly Kind[]> =>
  (await readDiscovery(api, ['list'])).kinds;

/** Like `readKinds`, for the resources that have these verbs, and with the groups that may be incomplete. */
export async function readDiscovery(api: KubeClient, verbs: readonly string[]): Promise<Discovery> {
  const documents = (await Promise.all(['/api', '/apis'].map((path) => api.get(path, DISCOVERY)))) as readonly Groups[];
  const groups = documents.flatMap(({ items }) => items ?? []);
  const stale = groups.filter(({ versions = [] }) => versions.some(({ freshness }) => freshness === 'Stale'));
  return {
    kinds: groups.flatMap((group) => kindsOf(group, verbs)).filter(({ resource }) => !LEFT_OUT.includes(resource)),
    staleGroups: stale.map(({ metadata }) => metadata?.name ?? ''),
  };
}

interface Groups {
  readonly items?: readonly Group[] | null;
}

interface Group {
  readonly metadata?: { readonly name?: string };
  readonly versions?: readonly {
    readonly version: string;
    readonly freshness?: string;
    readonly resources?: readonly {
      readonly resource: string;
      readonly singularResource?: string;
      readonly shortNames?: readonly string[];
      readonly responseKind?: { readonly kind: string };
      readonly scope: string;
      readonly verbs?: readonly string[] | null;
    }[];
  }[];
}

function kindsOf({ metadata, versions = [] }: Group, needed: readonly string[]): readonly Kind[] {
  const group = metadata?.name ?? '';
  const found = new Map<string, Kind>();
  for (const { version, resources = [] } of versions) {
    for (const { resource, responseKind, scope, verbs, singularResource = '', shortNames = [] } of resources) {
      if (found.has(resource) || needed.some((verb) => !verbs?.includes(verb))) continue;
      found.set(resource, {
        kind: responseKind?.kind ?? resource,
        resource: group === '' ? resource : `${resource}.${group}`,
        namespaced: scope === 'Namespaced',
        root: group === '' ? `/api/${version}` : `/apis/${group}/${version}`,
        plural: resource,
        group,
        singular: singularResource,
        shortNames,
      });
    }
  }
  return [...found.values()];
}

/** Returns the path of a list. An empty `namespace` selects all namespaces. */
export function listPath({ root, plural, namespaced }: Kind, namespace: string): string {
  const inNamespace = namespaced && namespace !== '' ? `/namespaces/${encodeURIComponent(namespace)}` : '';
  return `${root}${inNamespace}/${plural}`;
}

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

const DISCOVERY = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
/** Events are shown beside their objects. The other resources are computed on request and are not stored. */
const LEFT_OUT = ['events', 'events.events.k8s.io', 'componentstatuses', 'pods.metrics.k8s.io', 'nodes.metrics.k8s.io'];

/** Returns the cluster's resources, each in its group's preferred version. Errors: StatusError. */
export async function readKinds(api: KubeClient): Promise<readonly Kind[]> {
  const documents = (await Promise.all(['/api', '/apis'].map((path) => api.get(path, DISCOVERY)))) as readonly Groups[];
  return documents
    .flatMap(({ items = [] }) => items.flatMap(kindsOf))
    .filter(({ resource }) => !LEFT_OUT.includes(resource));
}

interface Groups {
  readonly items?: readonly Group[];
}

interface Group {
  readonly metadata?: { readonly name?: string };
  readonly versions?: readonly {
    readonly version: string;
    readonly resources?: readonly {
      readonly resource: string;
      readonly singularResource?: string;
      readonly shortNames?: readonly string[];
      readonly responseKind?: { readonly kind: string };
      readonly scope: string;
      readonly verbs?: readonly string[];
    }[];
  }[];
}

function kindsOf({ metadata, versions = [] }: Group): readonly Kind[] {
  const group = metadata?.name ?? '';
  const found = new Map<string, Kind>();
  for (const { version, resources = [] } of versions) {
    for (const { resource, responseKind, scope, verbs = [], singularResource = '', shortNames = [] } of resources) {
      if (found.has(resource) || !verbs.includes('list')) continue;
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

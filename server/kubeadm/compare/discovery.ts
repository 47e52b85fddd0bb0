import type { Report } from './report.ts';
import { type Answer, describeAnswer, isSuccess, listSome, type Pair, type Server, without } from './servers.ts';

interface Resource {
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs?: readonly string[] | null;
  readonly shortNames?: readonly string[];
}

type ResourceList = Answer<{ readonly resources: readonly Resource[] }>;

/** A server's response for each version that it lists, such as `v1` or `apps/v1`. */
export type Discovered = ReadonlyMap<string, ResourceList>;

/** Returns the path of a version. */
export const pathOf = (apiVersion: string): string => `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;

/** Reads a server's discovery documents. Errors: Error if it does not list its groups. */
export async function discover(server: Server): Promise<Discovered> {
  const list = await server.ask<{ groups: { versions: { groupVersion: string }[] }[] }>({ path: '/apis' });
  if (!isSuccess(list)) throw new Error(`/apis on port ${server.address.port} gives ${describeAnswer(list)}`);
  const versions = (list.body.groups ?? []).flatMap((group) => group.versions.map((each) => each.groupVersion));
  const found = new Map<string, ResourceList>();
  for (const version of ['v1', ...versions]) found.set(version, await server.ask({ path: pathOf(version) }));
  return found;
}

const resourcesIn = (list: ResourceList | undefined): readonly Resource[] => list?.body.resources ?? [];

/** Reports whether a server has a resource in a version. */
export const serves = (discovered: Discovered, apiVersion: string, plural: string): boolean =>
  resourcesIn(discovered.get(apiVersion)).some(({ name }) => name === plural);

/** Reports the versions, resources, verbs and names that only one server has. */
export function compareDiscovery(discovered: Pair<Discovered>, report: Report): void {
  for (const version of new Set([...discovered.real.keys(), ...discovered.own.keys()])) {
    const name = `discovery/${version}`;
    const real = discovered.real.get(version);
    const own = discovered.own.get(version);
    if (real !== undefined && !isSuccess(real)) report.skip(name, `the kube-apiserver gives ${describeAnswer(real)}`);
    else if (own !== undefined && !isSuccess(own)) report.differ(name, `Keelson gives ${describeAnswer(own)}`);
    else {
      const lost = onlyIn(real, own);
      const added = onlyIn(own, real);
      if (lost.length > 0) report.differ(name, `Keelson does not serve ${listSome(lost)}`);
      if (added.length > 0) report.add(`${name}/added`, `only Keelson serves ${listSome(added)}`);
    }
  }
}

function onlyIn(list: ResourceList | undefined, other: ResourceList | undefined): readonly string[] {
  return resourcesIn(list).flatMap((resource) => {
    const same = resourcesIn(other).find(({ name }) => name === resource.name);
    if (same === undefined) return resource.name;
    return without(factsOf(resource), factsOf(same)).map((fact) => `${resource.name} ${fact}`);
  });
}

const factsOf = ({ kind, namespaced, verbs, shortNames = [] }: Resource): readonly string[] => [
  `as ${kind}`,
  namespaced ? 'in namespaces' : 'without a namespace',
  ...(verbs ?? []).map((verb) => `with ${verb}`),
  ...shortNames.map((name) => `as ${name}`),
];

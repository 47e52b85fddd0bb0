import { createHash } from 'node:crypto';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { Subresource } from '../registry/subresource.ts';
import { type Availability, type Features, isAvailable } from '../scheme/features.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { ServedGroup, ServedVersion } from './group-order.ts';

/** Builds the discovery documents from the served resources. Source: Kubernetes meta/v1 and apidiscovery.k8s.io/v2. */

export const groupVersion = (group: string, version: string): string =>
  group === '' ? version : `${group}/${version}`;

/** GET /api */
export const apiVersions = (versions: readonly string[], serverAddress: string): JsonObject => ({
  kind: 'APIVersions',
  versions: [...versions],
  serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
});

/** GET /apis */
export const apiGroupList = (groups: readonly ServedGroup[]): JsonObject => ({
  kind: 'APIGroupList',
  apiVersion: 'v1',
  groups: groups.filter(({ group }) => group !== '').map(groupEntry),
});

/** GET /apis/<group> */
export const apiGroup = (group: ServedGroup): JsonObject => ({
  kind: 'APIGroup',
  apiVersion: 'v1',
  ...groupEntry(group),
});

function groupEntry({ group, versions }: ServedGroup): JsonObject {
  const entries = versions.map(({ version }) => ({ groupVersion: groupVersion(group, version), version }));
  return { name: group, versions: entries, preferredVersion: { ...(entries[0] as JsonObject) } };
}

/** GET /api/v1 and /apis/<group>/<version>. The core group's document has never carried an apiVersion. */
export const apiResourceList = (
  group: string,
  { version, resources }: ServedVersion,
  features: Features,
): JsonObject => ({
  kind: 'APIResourceList',
  ...(group === '' ? {} : { apiVersion: 'v1' }),
  groupVersion: groupVersion(group, version),
  resources: resources.flatMap((definition) => [
    resourceEntry(definition, features),
    ...subresourcesOf(definition).map((subresource) => subresourceEntry(definition, subresource)),
  ]),
});

const byName = (a: Subresource, b: Subresource): number => (a.name < b.name ? -1 : 1);
const subresourcesOf = (definition: ResourceDefinition): readonly Subresource[] =>
  definition.builtIn ? [...definition.subresources].sort(byName) : definition.subresources;

function resourceEntry(definition: ResourceDefinition, features: Features): JsonObject {
  return {
    name: definition.plural,
    singularName: definition.singular,
    namespaced: definition.scope === 'Namespaced',
    kind: definition.kind,
    verbs: verbsOf(definition),
    ...names(definition),
    ...(definition.stored ? { storageVersionHash: storageVersionHash(definition, features) } : {}),
  };
}

function subresourceEntry(definition: ResourceDefinition, subresource: Subresource): JsonObject {
  const { kind } = subresource;
  const isForeign = kind !== undefined && !isAtHome(definition, kind);
  return {
    name: `${definition.plural}/${subresource.name}`,
    singularName: '',
    namespaced: definition.scope === 'Namespaced',
    ...(isForeign ? { group: kind.group, version: kind.version } : {}),
    kind: kind?.kind ?? definition.kind,
    verbs: [...subresource.verbs].sort(),
  };
}

/** Reports whether a subresource's kind is in its resource's own version. */
const isAtHome = (
  { group, version }: ResourceDefinition,
  kind: { readonly group: string; readonly version: string },
): boolean => kind.group === group && kind.version === version;

const names = ({ shortNames, categories }: ResourceDefinition): JsonObject => ({
  ...(shortNames.length > 0 ? { shortNames: [...shortNames] } : {}),
  ...(categories.length > 0 ? { categories: [...categories] } : {}),
});

/**
 * The kinds, by a prefix of `group/Kind`, that kube-apiserver stores in a beta version and Keelson as v1. Each reads
 * both, and they report one hash: clients of a shared store would otherwise see a change of the storage version at every
 * switch between servers.
 */
const HASHED_AS_BETA: readonly (readonly [kinds: string, version: string, when: Availability])[] = [
  ['admissionregistration.k8s.io/MutatingAdmissionPolicy', 'v1beta1', { until: '1.36' }],
  ['apiextensions.k8s.io/', 'v1beta1', {}],
  ['resource.k8s.io/', 'v1beta2', { until: '1.34' }],
  ['storage.k8s.io/VolumeAttributesClass', 'v1beta1', { until: '1.35' }],
];

/**
 * Returns the hash by which clients detect a change of the storage version: the first eight bytes of SHA-256. Source:
 * apiserver discovery.StorageVersionHash.
 */
function storageVersionHash(definition: ResourceDefinition, features: Features): string {
  const group = definition.storageGroup ?? definition.group;
  const [, version = definition.storageVersion] =
    HASHED_AS_BETA.find(
      ([kinds, , when]) =>
        definition.builtIn && `${group}/${definition.kind}`.startsWith(kinds) && isAvailable(features, when),
    ) ?? [];
  const hash = createHash('sha256').update(`${group}/${version}/${definition.kind}`).digest();
  return hash.subarray(0, 8).toString('base64');
}

export type DiscoveryVersion = 'v2' | 'v2beta1';

/** GET /api and /apis, aggregated. */
export const aggregated = (groups: readonly ServedGroup[], version: DiscoveryVersion): JsonObject => ({
  kind: 'APIGroupDiscoveryList',
  apiVersion: `apidiscovery.k8s.io/${version}`,
  metadata: {},
  items: groups.map(({ group, versions }) => ({
    metadata: group === '' ? {} : { name: group },
    versions: versions.map(({ version: name, resources, remote }) => ({
      version: name,
      ...(remote?.resources.length !== 0 && {
        resources: [...(remote?.resources ?? resources.map(resourceDiscovery))],
      }),
      freshness: remote?.isStale === true ? 'Stale' : 'Current',
    })),
  })),
});

function resourceDiscovery(definition: ResourceDefinition): JsonObject {
  const subresources = subresourcesOf(definition);
  return {
    resource: definition.plural,
    responseKind: responseKind(definition),
    scope: definition.scope === 'Cluster' ? 'Cluster' : 'Namespaced',
    singularResource: definition.singular,
    verbs: verbsOf(definition),
    ...names(definition),
    ...(subresources.length === 0
      ? {}
      : {
          subresources: subresources.map((subresource) => ({
            subresource: subresource.name,
            responseKind:
              subresource.kind === undefined || isAtHome(definition, subresource.kind)
                ? responseKind({ ...definition, kind: subresource.kind?.kind ?? definition.kind })
                : { group: subresource.kind.group, version: subresource.kind.version, kind: subresource.kind.kind },
            verbs: [...subresource.verbs].sort(),
          })),
        }),
  };
}

/** Built-in kinds omit the group and version that the context implies; custom kinds include them. */
const responseKind = ({ builtIn, group, version, kind }: ResourceDefinition): JsonObject =>
  builtIn ? { group: '', version: '', kind } : { group, version, kind };

/** kube-apiserver sorts verbs and subresources only for built-in resources. */
const verbsOf = ({ builtIn, verbs }: ResourceDefinition): string[] => (builtIn ? [...verbs].sort() : [...verbs]);

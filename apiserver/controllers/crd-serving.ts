import type { CustomResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import type { ClusterObjects } from '../api/cluster-objects.ts';
import type { CachedObject, CacheEvent } from '../cache/types.ts';
import { builtIn, type Controller, type ControllerServices } from '../controller-runner/controller.ts';
import { isTrue } from '../crd/conditions.ts';
import { webhookConverter } from '../crd/conversion/webhook-converter.ts';
import { definitionsOf } from '../crd/definitions-of.ts';
import { acceptedNames } from '../crd/names.ts';
import type { Dependency } from '../dependency.ts';
import { sameJson } from '../patch/json-patch.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isAvailable } from '../scheme/features.ts';
import type { Json } from '../scheme/json.ts';
import type { RemoteConverter } from '../scheme/remote-conversion.ts';
import { wordingOf } from '../scheme/value-rules.ts';

type Origin = Pick<Dependency, 'resource' | 'cache'>;

interface Served {
  /** The CRD from which the definitions were derived. */
  readonly crd: CustomResourceDefinition;
  readonly definitions: readonly ResourceDefinition[];
  /** The converter's source settings. Reusing the converter preserves the watch caches of the versions. */
  readonly conversion: string;
  readonly converter: RemoteConverter | undefined;
}

/**
 * Keeps the catalog in sync with the CRDs. Runs on every API server. `start` resolves when all currently known CRDs are
 * served. `objects` is used to find the Services of conversion webhooks. Without it no webhook is called, and a CRD
 * that has one is served in the versions in which its objects are stored.
 *
 * It does not use `defineController`, because it writes no objects and has nothing to retry. It updates this server's
 * memory together with the watch cache, so that a client that sees a CRD established can use its kind.
 */
export function crdServing(services: ControllerServices, objects: ClusterObjects | undefined): Controller {
  const served = new Map<string, Served>();
  const wording = wordingOf((availability) => isAvailable(services.features, availability));
  return {
    name: 'crd-serving',
    async start() {
      const crds = builtIn(services.catalog, 'apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
      if (crds === undefined) return async () => {};
      const cache = services.registry.cache(crds);
      await cache.ready();
      const origin = { resource: crds, cache };
      const unsubscribe = cache.subscribe((events) => {
        for (const event of events) follow(event, origin);
      });
      for (const crd of cache.listReadable()) serve(crd, origin);
      return async () => unsubscribe();
    },
  };

  function follow({ type, object }: CacheEvent, origin: Origin): void {
    if (type === 'DELETED') withdraw(object.name);
    else serve(object, origin);
  }

  function serve(cached: CachedObject, origin: Origin): void {
    const { name } = cached;
    const crd = cached.object() as CustomResourceDefinition;
    const before = served.get(name);
    try {
      if (before !== undefined && sameJson(factsOf(before.crd), factsOf(crd))) return;
      const conversion = writeJson([
        crd.spec.conversion,
        (crd.spec.versions ?? []).map(({ name: version }) => version),
      ]);
      const converter = before?.conversion === conversion ? before.converter : webhookConverter(crd, objects);
      const holds = (): boolean => served.get(name)?.crd === crd;
      const source = { ...origin, namespace: '', name, revision: 0, isContainer: true, holds };
      const definitions = definitionsOf(crd, converter, before && unchangedSchemas(crd, before))
        .map((definition) => ({ ...definition, wording, source }))
        .filter(isFree)
        .filter(({ version }) => objects !== undefined || converter === undefined || mayBeStored(crd, version));
      served.set(name, { crd, definitions, conversion, converter });
      const replaced = before?.definitions ?? [];
      if (replaced.length + definitions.length > 0) services.catalog.replace(replaced, definitions);
    } catch (error) {
      services.onError(`custom resource definition ${name}`, error);
    }
  }

  /** Reports whether CRDs may use a version. One that has built-in kinds is reserved for them. */
  function isFree({ group, version }: ResourceDefinition): boolean {
    return !services.catalog.all().some((other) => other.builtIn && other.group === group && other.version === version);
  }

  function withdraw(name: string): void {
    const before = served.get(name);
    served.delete(name);
    if (before !== undefined) services.catalog.replace(before.definitions, []);
  }
}

const mayBeStored = ({ spec, status }: CustomResourceDefinition, version: string): boolean =>
  status.storedVersions?.includes(version) === true ||
  spec.versions?.some(({ name, storage }) => storage && name === version) === true;

/** Returns everything that the definitions depend on, with the largest part last. */
const factsOf = (crd: CustomResourceDefinition): Json =>
  [crd.metadata.uid, acceptedNames(crd), isTrue(crd, 'Established'), isTrue(crd, 'Terminating'), crd.spec] as Json;

/** Returns the schemas to keep, because a change of names or conditions must not restart the objects' watch cache. */
function unchangedSchemas(crd: CustomResourceDefinition, before: Served): ResourceDefinition['versionSchemas'] {
  const inputsOf = (one: CustomResourceDefinition, apiVersion: string): Json => {
    const version = one.spec.versions?.find(({ name }) => apiVersion === `${one.spec.group}/${name}`);
    return [acceptedNames(one).kind, one.spec.preserveUnknownFields, version?.served, version?.schema] as Json;
  };
  const known = [...(before.definitions[0]?.versionSchemas ?? [])];
  return new Map(known.filter(([apiVersion]) => sameJson(inputsOf(before.crd, apiVersion), inputsOf(crd, apiVersion))));
}

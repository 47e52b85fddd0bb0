import { Pacer } from '../../io/pacer.ts';
import type { RemoteContent, RemoteResource } from '../aggregation/remote-content.ts';
import { type Namespace, namespace as namespaceShape } from '../api/core/namespace.ts';
import { forEachBounded, isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../controller-api/record.ts';
import { each } from '../controller-api/watches.ts';
import type { ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { findProperty } from '../scheme/json-bytes.ts';
import { metadataStart } from '../store/served-bytes.ts';
import { ownershipOf } from './garbage-collection/ownership.ts';
import { conditionsOf, type Obstacles, type Remains } from './namespace-conditions.ts';

/** The component that empties namespaces. */
export const NAMESPACE_CONTROLLER = 'namespace-controller';
const FINALIZER = 'kubernetes';
/**
 * How soon a namespace whose content waits for finalizers is checked again. The removal of its objects also triggers a
 * check.
 */
const CONTENT_RETRY_MS = 1_000;
/** The same after a failure, such as a policy that denies a deletion. Each attempt repeats all failed requests. */
const FAILURE_RETRY_MS = 5_000;

/**
 * Empties namespaces that are being deleted, including custom and aggregated resources. Reports the obstacles in their
 * conditions, and removes the `kubernetes` finalizer when nothing is left. Source: pkg/controller/namespace/deletion.
 */
export function namespaceDeletion(
  { registry, catalog, clock }: Pick<ControllerServices, 'registry' | 'catalog' | 'clock'>,
  remote?: RemoteContent,
): ControllerRecord {
  return defineController({
    name: 'namespace-deletion',
    component: NAMESPACE_CONTROLLER,
    watches: [each(namespaceShape)],
    async reconcile({ name }, tools) {
      const namespace = tools.get(namespaceShape, '', name);
      if (namespace?.metadata.deletionTimestamp === undefined) return;
      if (namespace.spec.finalizers?.includes(FINALIZER) !== true) return;
      const { resources = [], stale = [] } = remote?.discover() ?? {};
      const remains = await deleteInOrder(name, resources);
      const left = remains.filter(isLeft);
      const isHeld = left.length > 0 || stale.length > 0;
      // A namespace that is removed promptly needs no conditions.
      if (isHeld || (namespace.status.conditions ?? []).length > 0) await report(tools, namespace, { left, stale });
      if (isHeld) tools.again(left.some(({ error }) => error !== undefined) ? FAILURE_RETRY_MS : CONTENT_RETRY_MS);
      else await finalize(tools, namespace);
    },
  });

  /** Pods go first, so that none outlives its NetworkPolicies, Secrets or roles. */
  async function deleteInOrder(namespace: string, aggregated: readonly RemoteResource[]): Promise<readonly Remains[]> {
    const isPods = ({ group, plural }: ResourceDefinition): boolean => group === '' && plural === 'pods';
    const deleteAll = (definitions: readonly ResourceDefinition[]): Promise<Remains>[] =>
      definitions.map((definition) => deleteContent(definition, namespace));
    const pods = await Promise.all(deleteAll(contentOf().filter(isPods)));
    if (pods.some(isLeft)) return pods;
    const definitions = await definitionsCurrent();
    return Promise.all([
      definitions,
      ...deleteAll(contentOf().filter((definition) => !isPods(definition))),
      ...aggregated.map((resource) => deleteRemoteContent(resource, namespace)),
    ]);
  }

  /** Returns one version of each stored, namespaced, deletable resource. */
  function contentOf(): readonly ResourceDefinition[] {
    const byPath = new Map<string, ResourceDefinition>();
    for (const definition of catalog.all()) {
      const fits = definition.scope === 'Namespaced' && definition.stored && definition.verbs.includes('delete');
      if (fits && !byPath.has(definition.storagePath)) byPath.set(definition.storagePath, definition);
    }
    return [...byPath.values()];
  }

  /** The namespace may hold objects of a CRD that this server has not received yet, or cannot read. */
  async function definitionsCurrent(): Promise<Remains> {
    const resource = 'customresourcedefinitions.apiextensions.k8s.io';
    try {
      const crds = catalog.lookup('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
      const cache = crds && registry.cache(crds);
      await cache?.waitFresh();
      cache?.checkReadable('');
      return { resource, objects: [], error: undefined };
    } catch (error) {
      return { resource, objects: [], error };
    }
  }

  async function deleteContent(definition: ResourceDefinition, namespace: string): Promise<Remains> {
    const resource = `${definition.plural}.${definition.group}`;
    const objects: (readonly string[])[] = [];
    try {
      // A failed conversion webhook stops the cache, but must hold only the namespaces that have such objects.
      if (definition.converter !== undefined && (await registry.isEmpty(definition, namespace)))
        return { resource, objects, error: undefined };
      const cache = registry.cache(definition, 'summaries');
      await cache.ready();
      // Objects that were just created through another server must be visible.
      await cache.waitFresh();
      const pacer = new Pacer(clock);
      await forEachBounded(cache.list(namespace), CONTROLLER_LIMITS.deletionConcurrency, async ({ name, bytes }) => {
        if (pacer.isDue()) await pacer.pause();
        const finalizers = awaitedBy(bytes);
        if (finalizers !== undefined) return void objects.push(finalizers);
        const deleted = await unless(
          registry.delete(definition, namespace, name, { propagationPolicy: 'Background' }),
          isNotFound,
        );
        if (deleted !== undefined && !deleted.gone) objects.push(deleted.object.metadata?.finalizers ?? []);
      });
      return { resource, objects, error: undefined };
    } catch (error) {
      return { resource, objects, error };
    }
  }

  async function deleteRemoteContent(of: RemoteResource, namespace: string): Promise<Remains> {
    const resource = `${of.plural}.${of.group}`;
    try {
      return { resource, objects: (await remote?.deleteAll(of, namespace)) ?? [], error: undefined };
    } catch (error) {
      return { resource, objects: [], error };
    }
  }
}

/** Returns the finalizers of an object that another deletion would not change: it waits for them, or for its kubelet. */
function awaitedBy(served: Buffer): readonly string[] | undefined {
  const { deletion, finalizers } = ownershipOf(served);
  if (deletion !== 'background') return undefined;
  const grace = findProperty(served, metadataStart(served), 'deletionGracePeriodSeconds');
  const hasGrace = grace !== undefined && served.toString('latin1', grace.start, grace.end) !== '0';
  return hasGrace || finalizers.length > 0 ? finalizers : undefined;
}

const isLeft = ({ objects, error }: Remains): boolean => objects.length > 0 || error !== undefined;

async function report(tools: Tools, namespace: Namespace, obstacles: Obstacles): Promise<void> {
  const change = ({ status }: Namespace): void => {
    status.conditions = conditionsOf(obstacles, status.conditions ?? [], tools.clock.wallMs());
  };
  await unless(
    tools.update(namespaceShape, namespace, change, { subresource: 'status' }),
    (error) => isNotFound(error) || isConflict(error),
  );
}

async function finalize(tools: Tools, namespace: Namespace): Promise<void> {
  const change = ({ spec }: Namespace): void => {
    spec.finalizers = (spec.finalizers ?? []).filter((finalizer) => finalizer !== FINALIZER);
  };
  await unless(tools.update(namespaceShape, namespace, change, { subresource: 'finalize' }), isNotFound);
}

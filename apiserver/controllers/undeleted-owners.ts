import type { AdmissionPlugin } from '../admission/plugin.ts';
import { isNotFound, unless } from '../controller-api/calls.ts';
import { conflict } from '../errors.ts';
import type { Catalog } from '../registry/catalog.ts';
import { groupResource } from '../registry/object-meta.ts';
import type { Registry } from '../registry/registry.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { OwnerReference } from '../scheme/meta-v1.ts';

/** The end of its user agent, and of its user name if it has a service account of its own. */
const COLLECTOR = 'generic-garbage-collector';

/**
 * Rejects a decision of kube-controller-manager's garbage collector that relies on an owner being gone when that owner
 * exists. The collector remembers deleted UIDs and never checks them again, but an undelete brings them back. Source:
 * pkg/controller/garbagecollector, absentOwnerCache.
 */
export function collectorGuard(catalog: Catalog, registry: Registry): AdmissionPlugin {
  const exists = async ({ apiVersion, kind, name, uid }: OwnerReference, namespace: string): Promise<boolean> => {
    const slash = apiVersion.indexOf('/');
    const definition = catalog.lookupKind(apiVersion.slice(0, Math.max(0, slash)), apiVersion.slice(slash + 1), kind);
    if (definition?.stored !== true || (definition.scope === 'Namespaced' && namespace === '')) return false;
    const found = await unless(
      registry.get(definition, definition.scope === 'Cluster' ? '' : namespace, name),
      isNotFound,
    );
    return found?.metadata?.uid === uid && found.metadata.deletionTimestamp === undefined;
  };
  return {
    name: 'UndeletedOwners',
    async validate({ context, definition, namespace, name, object, oldObject }) {
      // This server's own collector follows undeletes.
      if (context.isInternal) return;
      if (!context.userAgent.endsWith(COLLECTOR) && !context.user.name.endsWith(COLLECTOR)) return;
      // It also deletes an object that is already terminating, to change the propagation policy.
      if (oldObject?.metadata?.deletionTimestamp !== undefined) return;
      const kept = new Set(ownersOf(object).map(({ uid }) => uid));
      for (const owner of ownersOf(oldObject))
        if (!kept.has(owner.uid) && (await exists(owner, namespace)))
          throw conflict(groupResource(definition), name, `its owner ${owner.kind} "${owner.name}" exists`);
    },
  };
}

const ownersOf = (object: KubeObject | undefined): readonly OwnerReference[] => object?.metadata?.ownerReferences ?? [];

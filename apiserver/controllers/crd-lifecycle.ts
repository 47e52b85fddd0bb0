import { type CustomResourceDefinition, customResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { forEachBounded, isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import type { Change, Informers } from '../controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../controller-api/record.ts';
import { type Key, keyOf, related } from '../controller-api/watches.ts';
import type { RecordServices } from '../controller-runner/runner.ts';
import { type Condition, isServed, setCondition } from '../crd/conditions.ts';
import { reportConformance } from '../crd/conformance.ts';
import { storageDefinitionOf } from '../crd/definitions-of.ts';
import { CLEANUP_CONCURRENCY, SETTLE_CONCURRENCY } from '../crd/limits.ts';
import { acceptedNames, settleNames } from '../crd/names.ts';
import { CLEANUP_FINALIZER } from '../crd/strategy.ts';
import { timestamp } from '../registry/object-meta.ts';
import { copyJson } from '../scheme/defaults.ts';

/** A CRD's name is `<plural>.<group>`. */
const groupOf = (name: string): string => name.slice(name.indexOf('.') + 1);

/** How soon a CRD whose objects wait for finalizers is checked again. */
const CLEANUP_RETRY_MS = 1_000;

/**
 * Gives new CRDs their names and establishes them; deletes the objects of CRDs that are being deleted and lets those
 * go. One CRD of a group at a time, so that two of them never get the same name.
 * Source: apiextensions naming, establishing, approval and finalizer controllers.
 */
export function crdLifecycle({
  registry,
  catalog,
  caches,
  leader,
}: Pick<RecordServices, 'registry' | 'catalog' | 'caches' | 'leader'>): ControllerRecord {
  /** The last queued task of each group. */
  const turns = new Map<string, Promise<void>>();
  return defineController({
    name: 'crd-lifecycle',
    concurrency: SETTLE_CONCURRENCY,
    watches: [
      related(customResourceDefinition, (crd, _caches, change) =>
        freesNames(change) ? [keyOf(crd), ...inGroup(caches, groupOf(crd.metadata.name ?? ''))] : [keyOf(crd)],
      ),
    ],
    reconcile: ({ name }, tools) => inTurn(groupOf(name), () => settle(name, tools)),
  });

  async function inTurn(group: string, work: () => Promise<void>): Promise<void> {
    const before = turns.get(group) ?? Promise.resolve();
    const turn = before.then(work);
    const settled = turn.catch(() => undefined);
    turns.set(group, settled);
    await turn.finally(() => {
      if (turns.get(group) === settled) turns.delete(group);
    });
  }

  async function settle(name: string, tools: Tools): Promise<void> {
    const crd = tools.get(customResourceDefinition, '', name);
    if (crd === undefined) return;
    if (crd.metadata.deletionTimestamp !== undefined) return cleanUp(name, tools);
    const give = (draft: CustomResourceDefinition): boolean => {
      const now = timestamp(tools.clock.wallMs());
      const reported = reportConformance(draft, now);
      return settleNames(draft, othersOf(draft, tools), now) || reported;
    };
    if (!give({ ...crd, status: copyJson(crd.status) })) return;
    // The cache may be behind our own last write; names must be settled on the stored state.
    await tools.fresh(customResourceDefinition);
    await changeStatus(crd, tools, give);
  }

  /** Returns the group's other CRDs. Only those are decoded, because a cluster may have thousands. */
  function othersOf({ spec, metadata }: CustomResourceDefinition, tools: Tools): readonly CustomResourceDefinition[] {
    return inGroup(caches, spec.group)
      .filter(({ name }) => name !== metadata.name)
      .map(({ name }) => tools.get(customResourceDefinition, '', name))
      .filter((other) => other !== undefined);
  }

  async function cleanUp(name: string, tools: Tools): Promise<void> {
    const crd = await tools.live(customResourceDefinition, '', name);
    if (crd?.metadata.finalizers?.includes(CLEANUP_FINALIZER) !== true) return;
    if (sharesStorageWithBuiltIn(crd))
      return release(crd, tools, 'OverlappingBuiltInResource', 'instances overlap with built-in resources in storage');
    if (!isServed(crd)) return release(crd, tools, 'NeverEstablished', 'resource was never established');
    await changeStatus(crd, tools, (draft) => setCondition(draft, IN_PROGRESS, timestamp(tools.clock.wallMs())));
    if ((await deleteObjects(crd)) > 0) return tools.again(CLEANUP_RETRY_MS);
    return release(crd, tools, 'InstanceDeletionCompleted', 'removed all instances');
  }

  /** The objects at such a CRD's place in the store are not its own. */
  function sharesStorageWithBuiltIn({ spec }: CustomResourceDefinition): boolean {
    const storagePath = `${spec.group}/${spec.names.plural}`;
    return catalog.all().some((other) => other.builtIn && other.storagePath === storagePath);
  }

  /**
   * Deletes every object, and returns how many of them are left. As in kube-apiserver, these deletions are no
   * requests: the webhook of an operator that is being uninstalled must not block them.
   */
  async function deleteObjects(crd: CustomResourceDefinition): Promise<number> {
    const stored = storageDefinitionOf(crd);
    if (stored === undefined) return 0;
    const served = catalog.lookup(stored.group, stored.version, stored.plural) ?? stored;
    const definition = served.builtIn ? stored : served;
    const cache = registry.cache(definition, 'summaries');
    await cache.ready();
    await cache.waitFresh();
    let left = 0;
    await forEachBounded(cache.list(), CLEANUP_CONCURRENCY, async ({ namespace, name }) => {
      try {
        if (!(await registry.delete(definition, namespace, name, { leader })).gone) left++;
      } catch (error) {
        if (isConflict(error)) left++;
        else if (!isNotFound(error)) throw error;
      }
    });
    return left;
  }
}

const changeStatus = (
  crd: CustomResourceDefinition,
  tools: Tools,
  change: (draft: CustomResourceDefinition) => unknown,
): Promise<unknown> =>
  unless(
    tools.update(customResourceDefinition, crd, (draft) => void change(draft), { subresource: 'status' }),
    isNotFound,
  );

const IN_PROGRESS: Condition = {
  type: 'Terminating',
  status: 'True',
  reason: 'InstanceDeletionInProgress',
  message: 'CustomResource deletion is in progress',
};

/** Removes the finalizer through /status, which also accepts a CRD whose spec would no longer pass validation. */
async function release(crd: CustomResourceDefinition, tools: Tools, reason: string, message: string): Promise<void> {
  await changeStatus(crd, tools, (draft) => {
    setCondition(draft, { type: 'Terminating', status: 'False', reason, message }, timestamp(tools.clock.wallMs()));
    draft.metadata.finalizers = (draft.metadata.finalizers ?? []).filter((name) => name !== CLEANUP_FINALIZER);
  });
}

/** Returns the CRDs of a group. */
const inGroup = (caches: Informers, group: string): readonly Key[] =>
  (caches.of(customResourceDefinition)?.cache.listReadable() ?? [])
    .filter(({ name }) => groupOf(name) === group)
    .map(({ name }) => ({ namespace: '', name }));

/** A deleted or renamed CRD frees names that others in its group may now take. */
const freesNames = ({ now, before }: Change<CustomResourceDefinition>): boolean =>
  before !== undefined &&
  (now === undefined || JSON.stringify(acceptedNames(before)) !== JSON.stringify(acceptedNames(now)));

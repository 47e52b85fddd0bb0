import { type CustomResourceDefinition, customResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { withCondition } from '../api/meta/conditions.ts';
import {
  isInState,
  type StorageVersionMigration as Migration,
  migratedResource,
  storageVersionMigration,
} from '../api/storagemigration/storage-version-migration.ts';
import { forEachBounded, isNotFound, timestamp, unless } from '../controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../controller-api/record.ts';
import { related } from '../controller-api/watches.ts';
import type { ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import { ApiError } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';

export const MIGRATOR = 'storage-version-migrator-controller';

type Services = Pick<ControllerServices, 'registry' | 'catalog'>;

/** How far a running migration is. A new leader starts at the first object again, and skips the rewritten ones. */
interface Cursor {
  readonly uid: string | undefined;
  /** The path of the next object. */
  start: string;
  progress: string;
}

/**
 * Runs the migrations of each resource, the oldest first and one page of objects per call. The key is the resource.
 * Source: pkg/controller/storageversionmigrator.
 */
export function storageMigration(services: Services): ControllerRecord {
  const cursors = new Map<string, Cursor>();
  return defineController({
    name: 'storage-version-migrator',
    component: MIGRATOR,
    watches: [
      related(storageVersionMigration, (one) => (isOpen(one) ? [{ namespace: '', name: migratedResource(one) }] : [])),
    ],
    begin: () => cursors.clear(),
    async reconcile({ name }, tools) {
      const [migration] = tools.indexed(storageVersionMigration, byOpenResource, name).toSorted(inTurn);
      if (migration === undefined) return void cursors.delete(name);
      const { uid } = migration.metadata;
      const known = cursors.get(name);
      const cursor = known !== undefined && known.uid === uid ? known : { uid, start: '', progress: '' };
      cursors.set(name, cursor);
      await unless(advance(services, tools, { migration, cursor }), isNotFound);
    },
  });
}

const hasEnded = (one: Migration): boolean => isInState(one, 'Succeeded') || isInState(one, 'Failed');
const isOpen = (one: Migration): boolean => isInState(one, 'Running') || !hasEnded(one);
const byOpenResource = (one: Migration): string | undefined => (isOpen(one) ? migratedResource(one) : undefined);

function inTurn(a: Migration, b: Migration): number {
  const rankOf = (one: Migration): string =>
    `${isInState(one, 'Running') ? 0 : 1} ${one.metadata.creationTimestamp} ${one.metadata.name}`;
  return rankOf(a) < rankOf(b) ? -1 : 1;
}

interface Run {
  readonly migration: Migration;
  readonly cursor: Cursor;
}

async function advance(services: Services, tools: Tools, run: Run): Promise<void> {
  const { migration, cursor } = run;
  // kube-controller-manager ends a migration in two steps, and may have stopped in between.
  if (hasEnded(migration)) return finish(tools, run, isInState(migration, 'Failed') ? '' : undefined);
  const versions = services.catalog.versionsOf(migration.spec.resource.group, migration.spec.resource.resource);
  const definition = versions.find(({ version, storageVersion }) => version === storageVersion) ?? versions[0];
  if (definition === undefined) {
    const ageMs = tools.ageMs(migration, migration.metadata.creationTimestamp);
    if (ageMs < CONTROLLER_LIMITS.migratedResourceMs) return tools.again(CONTROLLER_LIMITS.migrationRetryMs);
    return finish(tools, run, 'resource does not exist in discovery');
  }
  if (!definition.stored || !definition.verbs.includes('patch')) {
    const resource = `${definition.group}/${definition.version}, Resource=${definition.plural}`;
    return finish(tools, run, `resource "${resource}" does not support discovery operations: [update patch list]`);
  }
  try {
    if (!isInState(migration, 'Running') || !migration.status.resourceVersion)
      return await begin(services, tools, { migration, definition });
    if (await rewritePage(services, definition, run)) return await finish(tools, run, undefined);
  } catch (error) {
    if (error instanceof Rejected) return finish(tools, run, `migration encountered unhandled error: ${error.message}`);
    if (error instanceof ApiError && isInState(migration, 'Running'))
      await report(tools, migration, [running(`${cursor.progress}; transient error: ${error.message}`)]);
    throw error;
  }
  await report(tools, migration, [running(cursor.progress)]);
  tools.again(0);
}

/** Notes the CRD's generation, and then the revision after which all objects are written in its storage version. */
async function begin(
  { registry }: Services,
  tools: Tools,
  { migration, definition }: { readonly migration: Migration; readonly definition: ResourceDefinition },
): Promise<void> {
  const crd = await crdOf(tools, migration);
  if (crd !== undefined && !definition.builtIn) {
    const message = `Migration ${migration.metadata.name} is running`;
    const marked = await changeCrd(tools, crd, () => ({ status: 'True', reason: 'MigrationRunning', message }));
    // The catalog follows the CRD with a delay.
    if (storageVersionOf(marked) !== definition.storageVersion) return tools.again(CONTROLLER_LIMITS.migrationRetryMs);
  }
  const cache = registry.cache(definition, 'summaries');
  await cache.ready();
  await cache.waitFresh();
  await report(tools, migration, [running('')], String(cache.revision));
}

/** An object cannot be written, and a retry would not help. */
class Rejected extends Error {}

/** Returns true after the last page. Errors: Rejected, and ApiError for a failure that may pass. */
async function rewritePage({ registry }: Services, definition: ResourceDefinition, run: Run): Promise<boolean> {
  const { migration, cursor } = run;
  const cache = registry.cache(definition, 'summaries');
  await cache.ready();
  await cache.waitFresh();
  const { objects, remaining } = cache.page('', cursor.start, CONTROLLER_LIMITS.migrationPage);
  cursor.progress = progressOf(objects.length + remaining, cache.size);
  const older = objects.filter(({ resourceVersion }) => resourceVersion <= Number(migration.status.resourceVersion));
  await forEachBounded(older, CONTROLLER_LIMITS.concurrency, async ({ namespace, name }) => {
    try {
      await registry.update(definition, namespace, name, (stored = {}) => stored, { isMigration: true });
    } catch (error) {
      if (isNotFound(error)) return;
      const isFinal = error instanceof ApiError && error.code < 500 && error.code !== 409 && error.code !== 429;
      throw isFinal ? new Rejected(error.message) : error;
    }
  });
  cursor.start = objects.length === 0 ? cursor.start : `${objects.at(-1)?.path}\0`;
  cursor.progress = progressOf(remaining, cache.size);
  return remaining === 0;
}

const progressOf = (remaining: number, total: number): string =>
  remaining === 0 ? `, ${total} objects verified migrated` : `, ${remaining}/${total} objects not yet migrated`;

/** Ends a migration. The CRD changes first, so that it is up to date when a client sees the result. */
async function finish(tools: Tools, { migration, cursor }: Run, failure: string | undefined): Promise<void> {
  const crd = isInState(migration, 'Running') ? await crdOf(tools, migration) : undefined;
  if (crd !== undefined) await unless(changeCrd(tools, crd, endOnCrd(failure === undefined)), isNotFound);
  const type = failure === undefined ? 'Succeeded' : 'Failed';
  await report(tools, migration, [
    {
      type: 'Running',
      status: 'False',
      reason: 'MigrationCompleted',
      message: `Migration completed${cursor.progress}`,
    },
    ...(hasEnded(migration)
      ? []
      : [{ type, status: 'True', reason: `StorageVersionMigration${type}`, message: failure ?? '' }]),
  ]);
}

interface State {
  readonly status: string;
  readonly reason: string;
  readonly message: string;
}

/** Only a complete migration during which the CRD did not change proves that no object has another version. */
const endOnCrd =
  (hasSucceeded: boolean) =>
  (crd: CustomResourceDefinition): State | undefined => {
    const begun = crd.status.conditions?.find(({ type }) => type === CRD_CONDITION);
    if (begun?.status !== 'True') return undefined;
    if (!hasSucceeded) return { status: 'False', reason: 'MigrationFailed', message: 'The migration has failed' };
    const isUnchanged = begun.observedGeneration === crd.metadata.generation;
    if (isUnchanged) crd.status.storedVersions = [storageVersionOf(crd)];
    const outcome = isUnchanged
      ? 'and the stored versions have been updated'
      : 'but the stored versions have not been updated due to a generation mismatch';
    return { status: 'False', reason: 'MigrationSucceeded', message: `The migration has succeeded ${outcome}` };
  };

const CRD_CONDITION = 'StorageMigrating';

const crdOf = (tools: Tools, migration: Migration): Promise<CustomResourceDefinition | undefined> =>
  tools.live(customResourceDefinition, '', migratedResource(migration));

const storageVersionOf = ({ spec }: CustomResourceDefinition): string =>
  spec.versions?.find(({ storage }) => storage)?.name ?? '';

/** `change` may modify the status, and returns the state of the condition. */
function changeCrd(
  tools: Tools,
  crd: CustomResourceDefinition,
  change: (draft: CustomResourceDefinition) => State | undefined,
): Promise<CustomResourceDefinition> {
  const edit = (draft: CustomResourceDefinition): void => {
    const state = change(draft);
    if (state === undefined) return;
    const condition = { type: CRD_CONDITION, ...state, observedGeneration: draft.metadata.generation };
    draft.status.conditions = withCondition(draft.status.conditions, condition, timestamp(tools.clock.wallMs()));
  };
  return tools.update(customResourceDefinition, crd, edit, { subresource: 'status' });
}

type Reported = State & { readonly type: string };

const running = (progress: string): Reported => ({
  type: 'Running',
  status: 'True',
  reason: 'MigrationRunning',
  message: `The migration is running${progress}`,
});

async function report(
  tools: Tools,
  migration: Migration,
  conditions: readonly Reported[],
  resourceVersion?: string,
): Promise<void> {
  const edit = ({ status }: Migration): void => {
    status.resourceVersion ||= resourceVersion;
    for (const { message, ...condition } of conditions) {
      const shortened = { ...condition, message: message.slice(0, CONTROLLER_LIMITS.migrationMessageCharacters) };
      status.conditions = withCondition(status.conditions, shortened, timestamp(tools.clock.wallMs()));
    }
  };
  await tools.update(storageVersionMigration, migration, edit, { subresource: 'status' });
}

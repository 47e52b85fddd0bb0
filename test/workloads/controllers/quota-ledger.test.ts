import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { QuotaCharges } from '../../../apiserver/admission/quota-charges.ts';
import type { ClusterObjects } from '../../../apiserver/api/cluster-objects.ts';
import { quotaRulesOf } from '../../../apiserver/api/core/quota-usage.ts';
import { alwaysAllow } from '../../../apiserver/authz/modes.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import { controllerRegistries } from '../../../apiserver/controller-runner/controller-registry.ts';
import { localObjects } from '../../../apiserver/controller-runner/local-objects.ts';
import { localCalls } from '../../../apiserver/controller-runner/object-calls.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { localCaches } from '../../../apiserver/controller-runner/shared-cache.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { conform } from '../../../apiserver/scheme/decode.ts';
import { at } from '../../../apiserver/scheme/json.ts';
import { SURPLUS_MS, WRITE_MS } from '../../../workloads/controllers/core/quota-ledger.ts';
import { resourceQuotaController } from '../../../workloads/controllers/core/resource-quota.ts';
import { testCluster } from '../../apiserver/kit/cluster.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';
import { seededRandom } from '../../apiserver/kit/seeded-random.ts';

const HARD = 6;

/** Each change of a claim causes a recount; of a ConfigMap's changes, only the deletion does. */
const KINDS = {
  configmaps: { kind: 'ConfigMap' },
  persistentvolumeclaims: {
    kind: 'PersistentVolumeClaim',
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  },
};

/** A create that admission has charged. */
interface Write {
  readonly name: string;
  readonly chargedMs: number;
  store(): Promise<unknown>;
  takeBack(): Promise<void>;
}

/** Returns a namespace with a quota and its controller, in which the test decides when a charged create is stored. */
async function namespaceWithQuota(t: TestContext, resource: keyof typeof KINDS) {
  const cluster = testCluster();
  const { registry, catalog } = cluster;
  const [counted, quotas] = [cluster.definition(resource), cluster.definition('resourcequotas')];
  const clock = new ManualClock(Date.now());
  const registryOf = controllerRegistries({ ...cluster, authorizer: alwaysAllow, audit: undefined });
  const calls = localCalls({ ...cluster, registryOf });
  const services = { ...cluster, clock, calls, caches: localCaches(registry, catalog), events: { record() {} } };
  const client: Partial<ApiClient> = { namespacedObjects: () => localObjects(registry, counted) };
  const controller = controllerOf(resourceQuotaController(client as ApiClient), services);
  let stop = await controller.start();
  t.after(() => stop().then(cluster.close));

  const wanted = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'q' } };
  const spec = { hard: { [resource]: String(HARD) } };
  await registry.create(quotas, 'default', conform({ ...wanted, spec }, quotas).object);
  await clock.advance(0);
  const quota = () => registry.get(quotas, 'default', 'q');
  const objects = { list: async () => [await quota()] } as unknown as ClusterObjects;
  const charges = new QuotaCharges({ objects, catalog, registry, clock });
  let count = 0;
  return {
    clock,
    used: async () => Number(at(await quota(), 'status', 'used', resource)),
    remove: (name: string) => registry.delete(counted, 'default', name),
    /** Runs `meanwhile` while no controller leads. */
    async changeLeader(meanwhile: () => Promise<unknown>): Promise<void> {
      await stop();
      await meanwhile();
      stop = await controller.start();
    },
    async charge(): Promise<Write> {
      const name = `o${count++}`;
      const { object } = conform({ apiVersion: 'v1', metadata: { name }, ...KINDS[resource] }, counted);
      const refuse = (why: string) => new ApiError(403, 'Forbidden', why);
      const charge = { rules: quotaRulesOf(resource), object, old: undefined, dryRun: false, isForced: false, refuse };
      const takeBack = await charges.count('default', charge);
      return { name, chargedMs: clock.nowMs(), store: () => registry.create(counted, 'default', object), takeBack };
    },
  };
}

for (const resource of ['configmaps', 'persistentvolumeclaims'] as const) {
  describe(`a quota of ${resource}`, () => {
    it('keeps the charge of a slow create, and frees a deleted object at once', async (t) => {
      const { clock, used, charge, remove } = await namespaceWithQuota(t, resource);
      await charge();
      await clock.advance(WRITE_MS - 1);
      assert.equal(await used(), 1);
      const brief = await charge();
      await brief.store();
      await remove(brief.name);
      await clock.advance(0);
      assert.equal(await used(), 1);
    });

    it('frees the charge of a create that is never stored', async (t) => {
      const { clock, used, charge } = await namespaceWithQuota(t, resource);
      await charge();
      await clock.advance(WRITE_MS);
      assert.equal(await used(), 0);
    });

    it('frees such a charge also if the quota keeps changing, but not that of a later create', async (t) => {
      const { clock, used, charge } = await namespaceWithQuota(t, resource);
      await charge();
      for (let ms = 0; ms < SURPLUS_MS; ms += WRITE_MS / 2) {
        await clock.advance(0);
        const rejected = await charge();
        await clock.advance(WRITE_MS / 2);
        await rejected.takeBack();
      }
      await charge();
      await clock.advance(0);
      assert.equal(await used(), 1);
    });

    it('frees what was deleted while no controller led', async (t) => {
      const { clock, used, charge, remove, changeLeader } = await namespaceWithQuota(t, resource);
      const write = await charge();
      await write.store();
      await changeLeader(() => remove(write.name));
      await clock.advance(WRITE_MS);
      assert.equal(await used(), 0);
    });

    for (const seed of [1, 2, 3]) {
      it(`covers all objects and creates in progress, and ends exact (seed ${seed})`, async (t) => {
        const { clock, used, charge, remove, changeLeader } = await namespaceWithQuota(t, resource);
        const random = seededRandom(seed);
        const [writes, stored]: [Write[], string[]] = [[], []];
        const takeFrom = <T>(items: T[]): T | undefined => items.splice(random.between(0, items.length - 1), 1)[0];
        const store = async (write: Write | undefined): Promise<void> => {
          if (write === undefined) return;
          await write.store();
          stored.push(write.name);
        };
        const removeOne = async (): Promise<unknown> => stored.length > 0 && remove(takeFrom(stored) ?? '');
        const chargeOne = () =>
          charge().then(
            (write) => writes.push(write),
            (error: Error) => assert.match(error.message, /exceeded quota/),
          );
        const wait = async (): Promise<void> => {
          const ms = random.between(0, WRITE_MS / 2);
          const isDue = (write?: Write) => write !== undefined && clock.nowMs() + ms >= write.chargedMs + WRITE_MS;
          while (isDue(writes[0])) await store(writes.shift());
          await clock.advance(ms);
        };
        const moves: readonly (() => unknown)[] = [
          ...[chargeOne, chargeOne, removeOne, wait, () => store(takeFrom(writes))].flatMap((move) => [move, move]),
          () => takeFrom(writes)?.takeBack(),
          // The API server is killed between the charge and the write.
          () => takeFrom(writes),
          () => changeLeader(removeOne),
        ];
        for (let step = 0; step < 120; step++) {
          await random.pick(moves)();
          const [recorded, needed] = [await used(), stored.length + writes.length];
          assert.ok(needed <= recorded && recorded <= HARD, `step ${step}: ${recorded} recorded, ${needed} needed`);
        }
        await clock.advance(WRITE_MS);
        assert.equal(await used(), stored.length);
      });
    }
  });
}

import type { Prng } from '../../../base/prng.ts';
import type { Ref, Site } from './site.ts';

/** Creates some objects in the namespace `shop`, and returns their changes after the point to which a revert returns. */
type Story = (site: Site, random: Prng, name: string) => Promise<() => Promise<unknown>>;

const CLAIM = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } };
const SCRATCH = { volumes: [{ name: 'scratch', ephemeral: { volumeClaimTemplate: CLAIM } }] };
const KEEP = { annotations: { 'helm.sh/resource-policy': 'keep' } };

const ref = (kind: Ref[0], name: string): Ref => [kind, 'shop', name];
const claim = (name: string): Ref => ref('PersistentVolumeClaim', name);
const podSpec = (rest: object = {}, image = 'a'): object => ({ containers: [{ name: 'main', image }], ...rest });
const task = (rest: object = {}): object => ({
  restartPolicy: 'Never',
  containers: [{ name: 'main', image: 'a', command: ['sleep', '12'] }],
  ...rest,
});
const workload = (app: string, rest: object, pod: object = {}): object => ({
  spec: {
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: podSpec(pod) },
    ...rest,
  },
});
const database = (name: string, replicas: number, policy: object): object =>
  workload(name, {
    replicas,
    persistentVolumeClaimRetentionPolicy: policy,
    volumeClaimTemplates: [{ metadata: { name: 'disk' }, ...CLAIM }],
  });

async function retain(site: Site, of: Ref): Promise<Ref> {
  const volume: Ref = ['PersistentVolume', '', (await site.get(of))?.spec.volumeName ?? 'none'];
  await site.patch(volume, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  return volume;
}

/** The known ways to lose something. `mischief` adds arbitrary ones. */
export const STORIES: Readonly<Record<string, Story>> = {
  async released(site, random, name) {
    await site.create(claim(name), CLAIM);
    return async () => {
      const volume = await retain(site, claim(name));
      await site.remove(claim(name));
      if (random.chance(0.3)) await site.patch(volume, { spec: { claimRef: null } });
      if (random.chance(0.6)) await site.create(claim(name), CLAIM);
    };
  },
  async adopted(site, random, name) {
    const [top, middle, other] = [ref('ConfigMap', name), ref('ServiceAccount', name), ref('ConfigMap', `${name}-2`)];
    await site.create(claim(name), CLAIM);
    if (random.chance(0.5)) await retain(site, claim(name));
    return async () => {
      for (const one of [top, middle, other]) await site.create(one);
      await site.own(middle, [top], { controller: random.chance(0.5) });
      await site.own(claim(name), random.pick([[middle], [middle, other]]), { controller: random.chance(0.5) });
    };
  },
  async scaled(site, random, name) {
    const set = ref('StatefulSet', name);
    await site.create(set, database(name, 2, { whenScaled: 'Delete', whenDeleted: random.pick(['Delete', 'Retain']) }));
    const persistentVolumeClaimRetentionPolicy = { whenScaled: random.pick(['Delete', 'Retain']) };
    const change = random.pick([{ replicas: 3 }, { replicas: 3 }, { replicas: 1 }, { ordinals: { start: 1 } }]);
    return async () => {
      await site.patch(set, { spec: { ...change, persistentVolumeClaimRetentionPolicy } });
      await site.cluster.advance(2_000);
      if (random.chance(0.4)) await site.remove(set, 'Orphan');
    };
  },
  async stray(site, _, name) {
    const [set, pod] = [ref('StatefulSet', name), ref('Pod', `${name}-1`)];
    await site.create(set, database(name, 2, {}));
    await site.cluster.advance(2_000);
    await site.remove(set, 'Orphan');
    return async () => {
      await site.patch(pod, { metadata: { labels: { app: 'none' } } });
      await site.create(set, database(name, 1, { whenScaled: 'Delete' }), KEEP);
    };
  },
  async autoscaled(site, random, name) {
    const [set, scaler] = [ref('StatefulSet', name), ref('HorizontalPodAutoscaler', name)];
    await site.create(set, database(name, 1, { whenScaled: 'Delete' }));
    await site.create(scaler, {
      spec: { maxReplicas: 1, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'StatefulSet', name } },
    });
    return async () => {
      await (random.chance(0.5)
        ? site.remove(scaler)
        : site.patch(scaler, { spec: { minReplicas: 2, maxReplicas: 2 } }));
      await site.patch(set, { spec: { replicas: 2 } });
    };
  },
  async rolled(site, random, name) {
    const one = ref(random.pick(['Deployment', 'StatefulSet', 'ReplicaSet']), name);
    await site.create(
      one,
      workload(name, { replicas: 1, revisionHistoryLimit: random.between(0, 2) }, random.pick([SCRATCH, {}])),
    );
    return () => site.patch(one, { spec: random.pick([{ replicas: 2 }, { template: { spec: podSpec({}, 'b') } }]) });
  },
  async held(site, _, name) {
    await site.create(claim(name), CLAIM);
    return async () => {
      await site.create(ref('Pod', name), {
        spec: podSpec({ volumes: [{ name, persistentVolumeClaim: { claimName: name } }] }),
      });
      await site.cluster.advance(1_000);
      await site.remove(claim(name));
    };
  },
  async finished(site, random, name) {
    const [job, pod] = [ref('Job', name), ref('Pod', name)];
    await site.create(job, { spec: { ttlSecondsAfterFinished: random.pick([1, 9_000]), template: { spec: task() } } });
    await site.create(pod, { spec: task() });
    return async () => {
      await site.cluster.advance(15_000);
      for (const one of [job, pod]) await site.remove(one);
    };
  },
  async expiring(site, _, name) {
    await site.create(ref('Job', name), { spec: { ttlSecondsAfterFinished: 1, template: { spec: task(SCRATCH) } } });
    return () => site.patch(ref('Job', name), { spec: { ttlSecondsAfterFinished: null } });
  },
  async scheduled(site, random, name) {
    const cron = ref('CronJob', name);
    await site.create(cron, {
      spec: {
        schedule: '1 0 * * *',
        timeZone: 'UTC',
        successfulJobsHistoryLimit: 0,
        jobTemplate: { spec: { template: { spec: task(SCRATCH) } } },
      },
    });
    const keeps = { spec: { successfulJobsHistoryLimit: 1 } };
    const isDeleted = random.chance(0.5);
    if (isDeleted) await site.patch(cron, keeps);
    return async () => {
      await site.patch(cron, keeps);
      await site.cluster.advance(70_000);
      if (isDeleted) await site.remove(cron);
    };
  },
  added: async (site, random, name) => async () => {
    const inner: Ref = ['PersistentVolumeClaim', name, name];
    await site.create(['Namespace', '', name]);
    for (const one of [inner, claim(name)]) {
      await site.create(one, CLAIM, random.pick([KEEP, {}, {}]));
      if (random.chance(0.6)) await retain(site, one);
    }
    await site.create(ref('StatefulSet', name), database(name, 1, { whenDeleted: random.pick(['Delete', 'Retain']) }));
  },
  async defined(site, random, name) {
    await site.create(claim(name), CLAIM);
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
    const spec = {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'databases', kind: 'Database' },
      versions,
    };
    return async () => {
      await site.create(['CustomResourceDefinition', '', 'databases.example.com'], { spec });
      await site.cluster.advance(6_000);
      await site.create(ref('Database', name), {}, random.pick([KEEP, {}, {}]));
      if (random.chance(0.5)) await site.own(claim(name), [ref('Database', name)], { controller: true });
    };
  },
};

/** Makes one arbitrary change among some objects of one namespace. */
export async function mischief(site: Site, random: Prng, refs: readonly Ref[]): Promise<void> {
  const [one, other] = [random.pick(refs), random.pick(refs)];
  await random.pick([
    () => site.remove(one, random.pick(['Background', 'Foreground', 'Orphan'])),
    () => site.own(one, [other]),
    () => site.own(one, [other]),
    () => site.patch(one, { metadata: KEEP }),
  ])();
}

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { alwaysAllow } from '../../../apiserver/authz/modes.ts';
import type { ControllerRecord, EventFacts, EventSubject } from '../../../apiserver/controller-api/record.ts';
import { controllerRegistries } from '../../../apiserver/controller-runner/controller-registry.ts';
import { localCalls } from '../../../apiserver/controller-runner/object-calls.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { localCaches } from '../../../apiserver/controller-runner/shared-cache.ts';
import { conflict } from '../../../apiserver/errors.ts';
import { apiVersionOf, conform } from '../../../apiserver/scheme/decode.ts';
import { testCluster } from '../../apiserver/kit/cluster.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';
import type { Answer } from '../../apiserver/kit/server.ts';

export type Body = Answer['body'];
export type Storage = ReturnType<typeof storageCluster>;

const RESOURCES = {
  pv: 'persistentvolumes',
  pvc: 'persistentvolumeclaims',
  pod: 'pods',
  node: 'nodes',
  class: 'storageclasses.storage.k8s.io',
  driver: 'csidrivers.storage.k8s.io',
  csiNode: 'csinodes.storage.k8s.io',
  attachment: 'volumeattachments.storage.k8s.io',
  service: 'services',
  namespace: 'namespaces',
  configMap: 'configmaps',
  endpoints: 'endpoints',
  endpointSlice: 'endpointslices.discovery.k8s.io',
  job: 'jobs.batch',
  cronJob: 'cronjobs.batch',
  deployment: 'deployments.apps',
  daemonSet: 'daemonsets.apps',
  revision: 'controllerrevisions.apps',
  replicaSet: 'replicasets.apps',
  statefulSet: 'statefulsets.apps',
  lease: 'leases.coordination.k8s.io',
  budget: 'poddisruptionbudgets.policy',
  serviceCidr: 'servicecidrs.networking.k8s.io',
  deviceClass: 'deviceclasses.resource.k8s.io',
  resourceSlice: 'resourceslices.resource.k8s.io',
  resourceClaim: 'resourceclaims.resource.k8s.io',
};
type Kind = keyof typeof RESOURCES;

/**
 * Returns a registry whose controllers run on a manual clock. Each write returns when they have reacted to it. With
 * `sharesClock`, the registry stores the times of that clock too.
 */
export function storageCluster(
  t: TestContext,
  recordsOf: (clock: ManualClock) => readonly ControllerRecord[],
  { sharesClock = false } = {},
) {
  const clock = new ManualClock(Date.now());
  const cluster = testCluster(undefined, sharesClock ? () => clock.wallMs() : undefined);
  const { registry, catalog, kv } = cluster;
  const registryOf = controllerRegistries({ ...cluster, authorizer: alwaysAllow, audit: undefined });
  const events: string[] = [];
  const record = ({ metadata }: EventSubject, _: string, { reason }: EventFacts): void =>
    void events.push(`${metadata.name} ${reason}`);
  const calls = localCalls({ ...cluster, registryOf });
  const services = { ...cluster, clock, calls, caches: localCaches(registry, catalog), events: { record } };
  const stops: (() => Promise<void>)[] = [];
  const stop = (): Promise<unknown> => Promise.all(stops.splice(0).map((one) => one()));
  t.after(() => stop().then(cluster.close));
  const place = (kind: Kind) => {
    const definition = cluster.definition(RESOURCES[kind]);
    return [definition, definition.scope === 'Namespaced' ? 'default' : ''] as const;
  };
  const advance = async (ms = 0): Promise<void> => {
    await clock.advance(ms);
    for (let seen = -1; seen !== kv.revision; await clock.advance(200)) seen = kv.revision;
    assert.deepEqual(cluster.errors, []);
  };
  return {
    /** The object's name and the reason of each event. */
    events,
    clock,
    advance,
    stop,
    /** Starts the controllers without any state in memory, as a new leader does. */
    async lead(): Promise<void> {
      await stop();
      for (const one of recordsOf(clock)) stops.push(await controllerOf(one, services).start());
      await advance();
    },
    get: (kind: Kind, name: string): Promise<Body> => registry.get(...place(kind), name),
    list: (kind: Kind): readonly Body[] =>
      registry
        .cache(place(kind)[0])
        .list()
        .map((one) => one.object()),
    async create(kind: Kind, name: string, { metadata, ...rest }: Body): Promise<void> {
      const [definition, namespace] = place(kind);
      const object = {
        apiVersion: apiVersionOf(definition),
        kind: definition.kind,
        metadata: { name, ...metadata },
        ...rest,
      };
      await registry.create(definition, namespace, conform(structuredClone(object), definition).object);
      await advance();
    },
    async change(kind: Kind, path: string, change: (draft: Body) => unknown): Promise<void> {
      const [[resource, namespace], [name = '', subresource]] = [place(kind), path.split('/')];
      const { uid } = (await registry.get(resource, namespace, name)).metadata ?? {};
      await calls.update(
        { resource, namespace, name, uid, subresource, writer: { component: 'test', fieldManager: 'test' } },
        change,
      );
      await advance();
    },
    async remove(kind: Kind, name: string): Promise<void> {
      await registry.delete(...place(kind), name, { gracePeriodSeconds: 0 });
      await advance();
    },
  };
}

/** Returns a controller whose creations or deletions fail. */
export const denied = (record: ControllerRecord, verb: 'create' | 'remove'): ControllerRecord => ({
  ...record,
  reconcile(key, tools) {
    tools[verb] = (): Promise<never> => Promise.reject(conflict({ group: '', resource: '' }, key.name, 'denied'));
    return record.reconcile(key, tools);
  },
});

const [accessModes, size] = [['ReadWriteOnce'], { storage: '1Gi' }];
export const CSI = { csi: { driver: 'disks.example.com', volumeHandle: 'disk' } };

export const volume = (spec: object = CSI, metadata: object = {}): object => ({
  metadata,
  spec: { accessModes, capacity: size, ...spec },
});

export const claim = (spec: object = {}, annotations: object = {}): object => ({
  metadata: { annotations },
  spec: { accessModes, resources: { requests: size }, ...spec },
});

export const pod = (claims: readonly string[], spec: object = {}): object => ({
  spec: {
    containers: [{ name: 'main', image: 'x' }],
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
    ...spec,
  },
});

/** A ready node with room for one Pod. */
export const node = (labels: object = {}): object => ({
  metadata: { labels, annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' } },
  status: { capacity: { cpu: '1', memory: '1Gi', pods: '1' }, conditions: [{ type: 'Ready', status: 'True' }] },
});

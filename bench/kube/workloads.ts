import type { LoadResult } from '../load.ts';
import { AGGREGATED, populateCrds } from './crds.ts';
import { heartbeat, populateNodes } from './nodes.ts';
import { collectionPath, configMap, makeNamespace, nameOf, populate } from './objects.ts';
import { makePodNamespace, pod, podStatus, podsPath, populatePods } from './pods.ts';
import { makeQuotaNamespace } from './quota.ts';
import { type PlannedRequest, runPagedLists, runRequests } from './requests.ts';
import type { Side } from './servers.ts';
import { runWatchLists } from './watch-lists.ts';
import { runWatchFanOut } from './watchers.ts';

/** The sizes of the workloads. Each has a flag. */
export interface Scale {
  readonly objects: number;
  readonly connections: number;
  readonly clients: number;
  readonly nodes: number;
  readonly crds: number;
  readonly watchers: number;
  readonly updates: number;
  readonly seconds: number;
}

export type ApiLoadResult = LoadResult;

/** One load on a running API server. `prepare` runs once on each side before the rounds. */
export interface ApiWorkload {
  readonly name: string;
  prepare(side: Side, scale: Scale): Promise<void>;
  run(side: Side, scale: Scale): Promise<ApiLoadResult>;
}

const LISTED = 'listed';
const PAGE_OBJECTS = 500;

const populated = (side: Side, { objects }: Scale): Promise<void> =>
  once(side, LISTED, () => populate(side.target, LISTED, objects));

/** Namespaces that already exist. The workloads share one populated namespace. */
const made = new WeakMap<Side, Map<string, Promise<void>>>();
function once(side: Side, what: string, make: () => Promise<void>): Promise<void> {
  let known = made.get(side);
  if (known === undefined) made.set(side, (known = new Map()));
  let one = known.get(what);
  if (one === undefined) known.set(what, (one = make()));
  return one;
}

const PODS = 'pods';
const populatedPods = (side: Side, { objects }: Scale): Promise<void> =>
  once(side, PODS, () => populatePods(side.target, PODS, objects));

const WRITTEN_OBJECTS = 1_000;
const writable = (side: Side): Promise<void> =>
  once(side, 'written', () => populate(side.target, 'written', WRITTEN_OBJECTS));

/** Names of created objects, over all runs. */
let created = 0;
/** Counts the changes of all runs: each must change its object. */
let round = 0;

/** Creates Pods in a namespace with the load's name. */
const podCreation = (name: string, make: typeof makePodNamespace, own: Partial<Scale> = {}): ApiWorkload => ({
  name,
  prepare: (side) => once(side, name, () => make(side.target, name)),
  run({ target }, scale) {
    const { connections, clients, seconds } = { ...scale, ...own };
    const request = (): PlannedRequest => ({ method: 'POST', path: podsPath(name), body: pod(name, created++) });
    return runRequests({ target, connections, clients, seconds, wantedStatus: 201, request });
  },
});

export const API_WORKLOADS: readonly ApiWorkload[] = [
  {
    name: 'kube-list',
    prepare: populated,
    run: ({ target }, { seconds }) =>
      runRequests({ target, connections: 1, clients: 1, seconds, wantedStatus: 200, request: () => LIST }),
  },
  {
    name: 'kube-list-4',
    prepare: populated,
    run: ({ target }, { seconds }) =>
      runRequests({ target, connections: 4, clients: 4, seconds, wantedStatus: 200, request: () => LIST }),
  },
  {
    name: 'kube-list-paged',
    prepare: populated,
    run: ({ target }, { seconds }) =>
      runPagedLists({ target, path: collectionPath(LISTED), pageObjects: PAGE_OBJECTS, seconds }),
  },
  {
    name: 'kube-get',
    prepare: populated,
    run: ({ target }, { connections, clients, seconds, objects }) =>
      runRequests({
        target,
        connections,
        clients,
        seconds,
        wantedStatus: 200,
        request: (n) => ({ method: 'GET', path: `${collectionPath(LISTED)}/${nameOf((n * 7919) % objects)}` }),
      }),
  },
  {
    name: 'kube-get-1',
    prepare: populated,
    run: ({ target }, { seconds, objects }) =>
      runRequests({
        target,
        connections: 1,
        clients: 1,
        seconds,
        wantedStatus: 200,
        request: (n) => ({ method: 'GET', path: `${collectionPath(LISTED)}/${nameOf((n * 7919) % objects)}` }),
      }),
  },
  {
    name: 'kube-create',
    prepare: (side) => once(side, 'created', () => makeNamespace(side.target, 'created')),
    run: ({ target }, { connections, clients, seconds }) =>
      runRequests({
        target,
        connections,
        clients,
        seconds,
        wantedStatus: 201,
        request: () => ({
          method: 'POST',
          path: collectionPath('created'),
          body: configMap('created', nameOf(created++)),
        }),
      }),
  },
  {
    name: 'kube-watch',
    prepare: (side) => once(side, 'watched', () => populate(side.target, 'watched', WATCHED_OBJECTS)),
    run: ({ target }, { watchers, updates }) =>
      runWatchFanOut({
        target,
        path: collectionPath('watched'),
        update: (n, round) => putConfigMap('watched', n, round),
        watchers,
        connections: Math.ceil(watchers / WATCHERS_A_CONNECTION),
        objects: WATCHED_OBJECTS,
        updates,
        window: 8,
      }),
  },
  {
    name: 'kube-update',
    prepare: writable,
    run: ({ target }, { connections, clients, seconds }) =>
      runRequests({
        target,
        connections,
        clients,
        seconds,
        wantedStatus: 200,
        request: (n) => putConfigMap('written', n % WRITTEN_OBJECTS, ++round),
      }),
  },
  {
    name: 'kube-apply',
    prepare: writable,
    run: ({ target }, { connections, clients, seconds }) =>
      runRequests({
        target: { ...target, contentType: 'application/apply-patch+yaml' },
        connections,
        clients,
        seconds,
        wantedStatus: 200,
        request: (n) => {
          const { path, body } = putConfigMap('written', n % WRITTEN_OBJECTS, ++round);
          return { method: 'PATCH', path: `${path}?fieldManager=bench&force=true`, ...(body && { body }) };
        },
      }),
  },
  {
    name: 'kube-pod-list',
    prepare: populatedPods,
    run: ({ target }, { seconds }) =>
      runRequests({
        target,
        connections: 1,
        clients: 1,
        seconds,
        wantedStatus: 200,
        request: () => ({ method: 'GET', path: podsPath(PODS) }),
      }),
  },
  {
    name: 'kube-watch-list',
    prepare: populatedPods,
    run: ({ target }, { seconds }) => runWatchLists({ target, path: podsPath(PODS), seconds }),
  },
  podCreation('kube-pod-create', makePodNamespace),
  podCreation('kube-pod-quota', makeQuotaNamespace),
  podCreation('kube-pod-quota-1', makeQuotaNamespace, { connections: 1, clients: 1 }),
  {
    name: 'kube-pod-status',
    prepare: populatedPods,
    run: ({ target }, { connections, clients, seconds, objects }) =>
      runRequests({
        target: { ...target, contentType: MERGE_PATCH },
        connections,
        clients,
        seconds,
        wantedStatus: 200,
        request: (n) => patchPodStatus(n % objects, ++round),
      }),
  },
  {
    name: 'kube-pod-watch',
    prepare: populatedPods,
    run: ({ target }, { watchers, updates, objects }) => {
      const informers = Math.ceil(watchers / 2);
      return runWatchFanOut({
        target,
        path: podsPath(PODS),
        update: patchPodStatus,
        contentType: MERGE_PATCH,
        isProtobuf: true,
        watchers: informers,
        connections: Math.ceil(informers / WATCHERS_A_CONNECTION),
        objects: Math.min(objects, WATCHED_OBJECTS),
        updates,
        window: 8,
      });
    },
  },
  {
    name: 'kube-nodes',
    prepare: (side, { nodes }) => once(side, 'nodes', () => populateNodes(side.target, nodes)),
    run: ({ target }, { connections, clients, seconds, nodes }) =>
      runRequests({
        target: { ...target, contentType: MERGE_PATCH },
        connections,
        clients,
        seconds,
        wantedStatus: 200,
        request: () => heartbeat(++round, nodes),
      }),
  },
  {
    // The last one: the other loads run on a server without CRDs.
    name: 'kube-discovery',
    prepare: (side, { crds }) => once(side, 'crds', () => populateCrds(side, crds)),
    run: ({ target }, { seconds }) =>
      runRequests({
        target: { ...target, accept: AGGREGATED },
        connections: 1,
        clients: 1,
        seconds,
        wantedStatus: 200,
        request: () => ({ method: 'GET', path: '/apis' }),
      }),
  },
];

const MERGE_PATCH = 'application/merge-patch+json';
const patchPodStatus = (n: number, round: number): PlannedRequest => ({
  method: 'PATCH',
  path: `${podsPath(PODS)}/${nameOf(n)}/status`,
  body: podStatus(round),
});

const putConfigMap = (namespace: string, n: number, round: number): PlannedRequest => ({
  method: 'PUT',
  path: `${collectionPath(namespace)}/${nameOf(n)}`,
  body: configMap(namespace, nameOf(n), round),
});

const LIST = { method: 'GET', path: collectionPath(LISTED) } as const;
const WATCHED_OBJECTS = 64;
const WATCHERS_A_CONNECTION = 10;

/** The work of kubelets and a CSI driver. They act only on settled states, so that they race with no controller. */
import { isDeepStrictEqual } from 'node:util';
import type { Body } from './kinds.ts';
import type { State } from './state.ts';
import { create, patchStatus, remove, type Write } from './steps.ts';

/** The Pod annotation that sets the container's behavior: `ready`, `unready`, `restart` or an exit code. */
export const BEHAVIOR = 'example.com/behavior';

const STARTED_MS = Date.now();
const hoursAgo = (hours: number): string => new Date(STARTED_MS - hours * 3_600_000).toISOString();

/** Reports whether a Pod is in a final phase. */
export const hasEnded = ({ status }: Body): boolean => status.phase === 'Succeeded' || status.phase === 'Failed';

const isReady = (object: Body): boolean =>
  object?.status.conditions?.some(({ type, status }: Body) => type === 'Ready' && status === 'True') === true;

/** Returns the kubelets' writes of one round. Nodes that are not ready do nothing. */
export function planKubelets(state: State): readonly Write[] {
  const pods = state.sorted('pods');
  const taken = new Set(pods.map(({ status }) => status.podIP));
  const free = Array.from({ length: 250 }, (_, i) => `192.0.2.${i + 1}`).filter((address) => !taken.has(address));
  const work = pods.map((pod, i) => (isReady(state.get('nodes', pod.spec.nodeName)) ? runPod(pod, free[i]) : []));
  // A container that exits or stops serving is reported alone, because the response to two depends on their batching.
  const incident = work.find(([write]) => write?.body.status && isIncident(state.get('pods', String(write.target))));
  return (
    incident ?? [
      ...work.flat(),
      ...state.list('nodes').flatMap((node) => (isReady(node) ? mountVolumes(state, node) : [])),
    ]
  );
}

/** Returns the CSI driver's writes of one round. */
export function planDriver(state: State): readonly Write[] {
  return [
    ...state.sorted('persistentvolumeclaims').flatMap((claim) => provision(state, claim)),
    ...state.list('persistentvolumes').flatMap(reclaim),
    ...state.list('volumeattachments').flatMap(attach),
  ];
}

const isIncident = ({ metadata }: Body): boolean =>
  metadata.deletionTimestamp ? metadata.finalizers !== undefined : metadata.annotations?.[BEHAVIOR] !== undefined;

function runPod(pod: Body, address: string | undefined): readonly Write[] {
  const { name, annotations, deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata;
  const removal = remove('pods', name, { gracePeriodSeconds: 0, preconditions: { uid: pod.metadata.uid } });
  if (hasEnded(pod)) return deletionGracePeriodSeconds > 0 ? [removal] : [];
  if (deletionTimestamp) return [patchStatus('pods', name, statusOf(pod, '143', address)), removal];
  const behavior = annotations?.[BEHAVIOR] ?? (pod.spec.containers[0].image === 'broken' ? 'unready' : 'ready');
  const status = statusOf(pod, behavior, address);
  const isCurrent = pod.status.message === behavior && isReady(pod) === isReady({ status });
  return isCurrent ? [] : [patchStatus('pods', name, status)];
}

function statusOf({ spec, status }: Body, behavior: string, address: string | undefined): Body {
  // Times are in the past, so that no backoff is waited for, and differ by node, so that a scale-down meets no tie.
  const time = hoursAgo(4 ** Number(spec.nodeName.at(-1)));
  const exitCode = Number(behavior);
  const isRunning = Number.isNaN(exitCode);
  const ready = behavior === 'ready';
  const state = isRunning ? { running: { startedAt: time } } : { terminated: { exitCode, finishedAt: time } };
  const restartCount = (status.containerStatuses?.[0].restartCount ?? 0) + (behavior === 'restart' ? 1 : 0);
  return {
    phase: isRunning ? 'Running' : exitCode === 0 ? 'Succeeded' : 'Failed',
    message: behavior,
    startTime: time,
    podIP: status.podIP ?? address,
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: time }],
    containerStatuses: [{ name: 'main', image: spec.containers[0].image, ready, restartCount, state }],
  };
}

function mountVolumes(state: State, { metadata: { name }, status }: Body): readonly Write[] {
  const sources = state
    .list('pods')
    .filter((pod) => pod.spec.nodeName === name && !hasEnded(pod))
    .flatMap(({ metadata, spec }) =>
      (spec.volumes ?? []).map((one: Body) => one.persistentVolumeClaim?.claimName ?? `${metadata.name}-${one.name}`),
    )
    .map((claim) => state.get('persistentvolumeclaims', claim)?.spec.volumeName)
    .map((volume) => state.get('persistentvolumes', volume)?.spec.csi);
  // A Pod's disk stays mounted when its claim or volume is deleted.
  const kept = sources.includes(undefined) ? (status.volumesInUse ?? []) : [];
  const names = sources
    .filter(Boolean)
    .map(({ driver, volumeHandle }) => `kubernetes.io/csi/${driver}^${volumeHandle}`);
  const volumesInUse = [...new Set([...kept, ...names])].sort();
  return isDeepStrictEqual(volumesInUse, status.volumesInUse ?? [])
    ? []
    : [patchStatus('nodes', name, { volumesInUse })];
}

function provision(state: State, { metadata, spec }: Body): readonly Write[] {
  const { name, namespace, uid, annotations = {} } = metadata;
  const driver = annotations['volume.kubernetes.io/storage-provisioner'];
  const storageClassName = annotations['volume.beta.kubernetes.io/storage-class'] ?? spec.storageClassName;
  const isServed = state.list('persistentvolumes').some((volume) => volume.spec.claimRef?.uid === uid);
  if (driver !== namespace || spec.volumeName || spec.selector || isServed) return [];
  let volumeHandle = `${namespace}-${name}`;
  while (state.get('persistentvolumes', volumeHandle) !== undefined) volumeHandle += '-next';
  const volume = {
    metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': driver } },
    spec: {
      storageClassName,
      accessModes: spec.accessModes,
      volumeMode: spec.volumeMode,
      capacity: spec.resources.requests,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
      persistentVolumeReclaimPolicy: state.get('storageclasses', storageClassName)?.reclaimPolicy,
      csi: { driver, volumeHandle },
    },
  };
  return [create('persistentvolumes', volumeHandle, volume)];
}

const reclaim = ({ metadata, spec, status }: Body): readonly Write[] =>
  status.phase === 'Released' && spec.persistentVolumeReclaimPolicy === 'Delete' && !metadata.deletionTimestamp
    ? [remove('persistentvolumes', metadata.name)]
    : [];

const attach = ({ metadata, status }: Body): readonly Write[] =>
  status.attached ? [] : [patchStatus('volumeattachments', metadata.name, { attached: true })];

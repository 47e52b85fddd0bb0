import { list, message, shape, text, time } from '../../scheme/shapes.ts';

/** The health of volumes, as CSI drivers report it. Keelson only preserves these fields. */

const volumeHealthCondition = shape('io.k8s.api.core.v1.VolumeHealthCondition', 'A problem of a volume.', {
  status: text(1, 'Class of the problem: DataLoss, Degraded or Inaccessible.', {
    required: true,
    enum: ['DataLoss', 'Degraded', 'Inaccessible'],
    later: { since: '1.38', enum: ['DataLoss', 'Degraded', 'Healthy', 'Inaccessible', 'Unknown'] },
  }),
  reason: text(2, 'Machine-readable cause, in CamelCase.', { required: true }),
  message: text(3, 'Human-readable details about the problem.'),
});

const conditions = (number: number) =>
  list(number, volumeHealthCondition, 'Current problems of the volume. At most 16.', {
    listType: 'map',
    listMapKeys: ['status', 'reason'],
    merge: 'status',
  });

export const volumeHealthStatus = shape(
  'io.k8s.api.core.v1.VolumeHealthStatus',
  "A volume's health, as its driver's controller reports it.",
  {
    healthConditions: conditions(1),
    lastTransitionTime: time(2, 'Time at which the conditions last changed.'),
  },
);

export const podVolumeHealth = shape(
  'io.k8s.api.core.v1.PodVolumeHealth',
  "A volume's health, as its driver on the Pod's node reports it.",
  {
    name: text(1, "Name of the volume in the Pod's spec.", { required: true }),
    healthConditions: conditions(2),
    lastTransitionTime: time(3, 'Time at which the conditions last changed.'),
  },
);

export const podVolumeStatus = shape('io.k8s.api.core.v1.PodVolumeStatus', "The state of a volume on the Pod's node.", {
  name: text(1, "Name of the volume in the Pod's spec.", { required: true }),
  healthStatus: message(2, volumeHealthStatus, 'Health of the volume, as its driver reports it.', { optional: true }),
  hostPhase: text(3, 'Progress of the mount on the node.', { enum: ['HostMounted', 'Pending', 'Unmounting'] }),
});

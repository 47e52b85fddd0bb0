// `berths/scale` presents the depth as the replicas of a Scale.
import { scaleOf } from '../../../apiserver/api/autoscaling/scale.ts';
import { berth } from './kind.ts';

export const berthScale = scaleOf(berth, {
  replicas: ({ spec }) => spec.depth,
  setReplicas: ({ spec }, depth) => {
    spec.depth = depth;
  },
  observed: ({ status }) => (status.ship === undefined ? 0 : 1),
  selector: () => '',
});

import type { StatefulSet, StatefulSetStatus } from '../../../apiserver/api/apps/stateful-set.ts';
import { withCondition } from '../../../apiserver/api/meta/conditions.ts';

/** The condition Progressing at each stage of the strategy Recreate. Source: pkg/controller/statefulset. */
const STAGES = {
  deleting: { status: 'True', reason: 'RecreateInProgress', message: 'Deleting old revision pods' },
  creating: { status: 'True', reason: 'RecreateInProgress', message: 'Waiting for new-revision pods to be created' },
  done: { status: 'False', reason: 'RecreateCompleted', message: 'All pods recreated successfully' },
};

interface Progress {
  readonly hasOldPods: boolean;
  /** All Pods have the new revision, and are ready. */
  readonly isDone: boolean;
  readonly now: string;
}

/** Sets the condition Progressing in a set's next status. A set that has never been recreated gets none. */
export function reportRecreation(
  set: StatefulSet,
  status: StatefulSetStatus,
  { hasOldPods, isDone, now }: Progress,
): void {
  if (set.spec.updateStrategy.type !== 'Recreate') return;
  const report = (stage: keyof typeof STAGES): void => {
    status.conditions = withCondition(status.conditions, { type: 'Progressing', ...STAGES[stage] }, now);
  };
  if (hasOldPods) report('deleting');
  else if (status.currentRevision !== status.updateRevision) report('creating');
  else if (isDone && status.conditions?.some(({ type }) => type === 'Progressing')) report('done');
}

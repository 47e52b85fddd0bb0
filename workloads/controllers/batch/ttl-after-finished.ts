import { type Job, job as jobShape } from '../../../apiserver/api/batch/job.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { each } from '../../../apiserver/controller-api/watches.ts';
import { isFinished } from './job-end.ts';

/** Deletes Jobs whose `ttlSecondsAfterFinished` has passed. Source: pkg/controller/ttlafterfinished. */
export const ttlAfterFinishedController = defineController({
  name: 'ttl-after-finished',
  component: 'ttl-after-finished-controller',
  watches: [each(jobShape)],
  async reconcile({ namespace, name }, tools) {
    const job = tools.get(jobShape, namespace, name);
    const seconds = job?.spec.ttlSecondsAfterFinished;
    if (job === undefined || seconds === undefined || !isFinished(job) || job.metadata.deletionTimestamp) return;
    const leftMs = seconds * 1000 - tools.ageMs(job, endOf(job));
    if (leftMs > 0) tools.again(leftMs);
    else await tools.remove(jobShape, job, { propagationPolicy: 'Foreground' });
  },
});

const endOf = ({ status }: Job): number =>
  Math.max(
    ...(status.conditions ?? [])
      .filter((one) => one.status === 'True' && (one.type === 'Complete' || one.type === 'Failed'))
      .map(({ lastTransitionTime }) => Date.parse(lastTransitionTime ?? '') || 0),
  );

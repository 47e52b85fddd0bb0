import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const APPS = '/apis/apps/v1/namespaces/default';
const JOBS = '/apis/batch/v1/namespaces/default/jobs';

describe('a workload that may not create its Pods', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(2);
    const quotas = '/api/v1/namespaces/default/resourcequotas';
    await cluster.create(quotas, { metadata: { name: 'none' }, spec: { hard: { pods: '0' } } });
    await cluster.until(`${quotas}/none`, ({ status }) => status.used !== undefined, 'the quota is counted');
  });
  after(() => cluster.close());

  it('reports that in its status', async () => {
    const selector = { matchLabels: { app: 'web' } };
    const spec = { selector, template: template('web', 'x') };
    await cluster.create(`${APPS}/statefulsets`, { metadata: { name: 'web' }, spec: { ...spec, replicas: 2 } });
    await cluster.create(`${APPS}/daemonsets`, { metadata: { name: 'web' }, spec });
    const isSeen = ({ status }: Body): boolean => status.observedGeneration === 1;
    await cluster.until(`${APPS}/statefulsets/web`, isSeen, 'the StatefulSet is seen');
    const { status } = await cluster.until(`${APPS}/daemonsets/web`, isSeen, 'the DaemonSet is seen');
    assert.deepEqual([status.desiredNumberScheduled, status.numberUnavailable], [2, 2]);
  });

  it('ends at its deadline when it is a Job', async () => {
    const { metadata, spec } = template('late', 'x') as Body;
    const job = { activeDeadlineSeconds: 1, template: { metadata, spec: { ...spec, restartPolicy: 'Never' } } };
    await cluster.create(JOBS, { metadata: { name: 'late' }, spec: job });
    const hasFailed = ({ status }: Body): boolean =>
      status.conditions?.some(({ type, reason }: Body) => type === 'Failed' && reason === 'DeadlineExceeded');
    await cluster.until(`${JOBS}/late`, hasFailed, 'it gives up');
  });
});

import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const HOME = '/api/v1/namespaces/default';

describe('reports of controllers', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(0);
  });
  after(() => cluster.close());

  it('include an event for a cron schedule that never fires', async () => {
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }] } };
    const spec = { schedule: '59 23 31 2 *', jobTemplate: { spec: { template } } };
    await cluster.create('/apis/batch/v1/namespaces/default/cronjobs', { metadata: { name: 'never' }, spec });
    const hasEvent = ({ items }: Body): boolean => items.some(({ reason }: Body) => reason === 'InvalidSchedule');
    await cluster.until(`${HOME}/events`, hasEvent, 'the schedule is reported');
  });

  it('count the claims of a volume attributes class in its quota', async () => {
    for (const name of ['gold', 'silver']) {
      const resources = { requests: { storage: name === 'gold' ? '1Gi' : '2Gi' } };
      const spec = { accessModes: ['ReadWriteOnce'], resources, volumeAttributesClassName: name };
      await cluster.create(`${HOME}/persistentvolumeclaims`, { metadata: { name }, spec });
    }
    const matchExpressions = [{ scopeName: 'VolumeAttributesClass', operator: 'In', values: ['gold'] }];
    const spec = { hard: { 'requests.storage': '10Gi' }, scopeSelector: { matchExpressions } };
    await cluster.create(`${HOME}/resourcequotas`, { metadata: { name: 'gold' }, spec });
    const uses = (size: string) => (quota: Body) => quota.status.used?.['requests.storage'] === size;
    await cluster.until(`${HOME}/resourcequotas/gold`, uses('1Gi'), 'one claim is counted');
    await cluster.remove(`${HOME}/persistentvolumeclaims/gold`);
    await cluster.until(`${HOME}/resourcequotas/gold`, uses('0'), 'no claim is counted');
  });
});

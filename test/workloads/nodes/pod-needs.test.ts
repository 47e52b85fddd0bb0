import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const CORE = '/api/v1/namespaces/default';

describe('a Pod on a simulated node', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
  });
  after(() => cluster.close());

  const create = (name: string, spec: object, container: object = {}): Promise<Body> =>
    cluster.create(`${CORE}/pods`, {
      metadata: { name },
      spec: { ...spec, containers: [{ name: 'main', image: 'x', ...container }] },
    });
  const runs = ({ status }: Body): boolean => status.phase === 'Running';
  const isTold = async (name: string, event: string): Promise<void> => {
    const events = `${CORE}/events?fieldSelector=involvedObject.name%3D${name}`;
    const has = ({ items }: Body): boolean => items.some(({ message }: Body) => message === event);
    await cluster.until(events, has, event);
  };

  it('waits for the Secrets and ConfigMaps of its volumes, and for their keys', async () => {
    const configMap = { name: 'settings', items: [{ key: 'color', path: 'color' }] };
    await create('mounts', { volumes: [{ name: 'files', configMap }] });
    await create('easy', { volumes: [{ name: 'files', configMap: { ...configMap, optional: true } }] });
    const failure = 'MountVolume.SetUp failed for volume "files" :';
    await isTold('mounts', `${failure} configmap "settings" not found`);
    await cluster.create(`${CORE}/configmaps`, { metadata: { name: 'settings' }, data: { size: '1' } });
    await isTold('mounts', `${failure} references non-existent config key: color`);
    assert.equal((await cluster.get(`${CORE}/pods/mounts`)).status.phase, 'Pending');
    await cluster.until(`${CORE}/pods/easy`, runs, 'what is optional may be missing');
    await cluster.patch(`${CORE}/configmaps/settings`, { data: { color: 'blue' } });
    await cluster.until(`${CORE}/pods/mounts`, runs, 'it runs');
  });

  it('waits for the sources of its variables', async () => {
    const secretKeyRef = { name: 'login', key: 'password' };
    await create('reads', {}, { env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef } }] });
    const waitingOf = ({ status }: Body): Body => status.containerStatuses?.[0]?.state.waiting;
    const pod = await cluster.until(
      `${CORE}/pods/reads`,
      (body) => waitingOf(body)?.reason === 'CreateContainerConfigError',
      'it cannot start',
    );
    assert.equal(waitingOf(pod).message, 'secret "login" not found');
    await isTold('reads', 'Error: secret "login" not found');
    await cluster.create(`${CORE}/secrets`, { metadata: { name: 'login' }, stringData: { password: 'x' } });
    await cluster.until(`${CORE}/pods/reads`, runs, 'it runs');
  });
});

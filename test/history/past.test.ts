import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../kit/wait.ts';
import { type Body, PastCluster } from './kit.ts';
import { core, names } from './requests.ts';

let cluster: PastCluster;
before(async () => {
  cluster = await PastCluster.start();
});
after(() => cluster?.close());

describe('history and diff', () => {
  const path = core('log', 'configmaps');
  const story = { resource: 'configmaps', namespace: 'log', name: 'story' };
  const events = async (more = {}): Promise<string> =>
    (await cluster.ask('history', { ...story, ...more })).body.versions.map(({ event }: Body) => event).join(' ');

  it('names every step of an object, and the differences since a time', async () => {
    await cluster.namespace('log');
    for (const name of ['story', 'gone', 'same'])
      await cluster.ok('POST', path, { metadata: { name }, data: { v: '1' } });
    const revision = await cluster.revision();
    const since = new Date().toISOString();
    await eventually('time passes', async () => Date.now() > Date.parse(since) + 1, {
      everyMs: 1,
      timeoutMs: 30_000,
    });
    await cluster.ok('PATCH', `${path}/story`, { data: { v: '2' } });
    await cluster.remove(`${path}/story`, { propagationPolicy: 'Foreground' });
    await cluster.undelete(story);
    await cluster.remove(`${path}/gone`);
    await cluster.ok('POST', path, { metadata: { name: 'new' } });
    assert.equal(await events(), 'undeleted deleted terminating changed created');
    assert.equal(await events({ limit: '2' }), 'undeleted deleted');
    for (const moment of [since, revision]) {
      const { objects } = (await cluster.ask('diff', { namespace: 'log', since: moment })).body;
      const seen = objects.map(({ name, before, after }: Body) => `${name} ${before?.data.v} ${after?.data?.v}`);
      assert.deepEqual(seen, ['gone 1 undefined', 'new undefined undefined', 'story 1 2']);
    }
    assert.deepEqual(names((await cluster.ask('deleted', { namespace: 'log', since })).body), ['configmaps/gone']);
  });

  it('says where the history ends after a compaction', async () => {
    const revision = Number(await cluster.revision());
    await cluster.kv.compact({ revision, physical: true });
    assert.equal(await events(), 'existed');
    await cluster.rejects(404, /begins at revision \d+; the API server has no archive/, 'undelete', {
      ...story,
      name: 'gone',
    });
    await cluster.rejects(410, new RegExp(`the store has revisions ${revision} to`), 'diff', {
      since: String(revision - 1),
    });
  });
});

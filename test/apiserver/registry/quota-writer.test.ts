import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../kit/wait.ts';
import { seededRandom } from '../kit/seeded-random.ts';
import { keysPutBy, twoServers } from './two-servers.ts';

const named = (name: string) => ({ metadata: { name } });

describe('a charge and its object are one transaction', { timeout: 60_000 }, () => {
  const { kv, link, a, b, namespace, beforeWriteOf } = twoServers({ controllers: ['resourcequota'] });

  async function withQuota(...limits: number[]) {
    const path = await namespace();
    await b.must('POST', `${path}/configmaps`, named('fills-the-caches'));
    link.lag();
    for (const [i, secrets] of limits.entries())
      await a.must('POST', `${path}/resourcequotas`, { ...named(`q${i}`), spec: { hard: { secrets } } });
    const quota = `${path}/resourcequotas/q0`;
    const used = async (): Promise<number> => Number((await a.must('GET', quota)).status.used?.secrets);
    return { secrets: `${path}/secrets`, quota, used };
  }

  it('a new or changed limit applies at once, also on a server that lags', async () => {
    const { secrets, quota } = await withQuota(1);
    const { metadata } = await b.must('POST', secrets, named('first'));
    assert.equal((await a.must('GET', quota)).metadata.resourceVersion, metadata.resourceVersion);
    const { message } = (await b.send('POST', secrets, named('second'))).body;
    assert.match(message, /exceeded quota: q0, requested: secrets=1, used: secrets=1, limited: secrets=1$/);
    for (const [limit, code] of [
      [9, 201],
      [2, 403],
    ] as const) {
      link.lag();
      await a.must('PATCH', quota, { spec: { hard: { secrets: limit } } });
      assert.equal((await b.send('POST', `${secrets}?dryRun=All`, named('dry'))).code, code);
      assert.equal((await b.send('POST', secrets, named(`of-${limit}`))).code, code);
    }
  });

  it('a slow create does not take a share that another has taken meanwhile', async () => {
    const { secrets, used } = await withQuota(1);
    beforeWriteOf('/slow', () => a.must('POST', secrets, named('fast')));
    assert.equal((await b.send('POST', secrets, named('slow'))).code, 403);
    assert.equal(await used(), 1);
  });

  it('a create that fails leaves no charge', async () => {
    const { secrets, quota } = await withQuota(5, 2);
    await b.must('POST', secrets, named('first'));
    const before = await a.must('GET', quota);
    assert.equal((await b.send('POST', secrets, named('first'))).code, 409);
    assert.deepEqual(await a.must('GET', quota), before);
    await b.must('POST', secrets, named('second'));
    const full = await a.must('GET', quota);
    assert.match((await b.send('POST', secrets, named('third'))).body.message, /exceeded quota: q1/);
    assert.deepEqual(await a.must('GET', quota), full);
  });

  it('concurrent creates fill a quota exactly, in any order of arrival, each at its own revision', async () => {
    const { secrets, used } = await withQuota(30, 40);
    const random = seededRandom(1);
    link.beforeTxn = async (request) => {
      if (keysPutBy(request).length > 1) for (let turns = random.between(0, 3); turns > 0; turns--) await nextTurn();
    };
    const creates = Array.from({ length: 48 }, (_, i) =>
      (i % 4 === 0 ? a : b).send('POST', secrets, named(`s${i % 40}`)),
    );
    const answers = await Promise.all(creates);
    const stored = answers.filter(({ code }) => code === 201).map(({ body }) => body.metadata.resourceVersion);
    assert.deepEqual([new Set(stored).size, stored.length, await used()], [30, 30, 30]);
    assert.deepEqual(
      answers.filter(({ code }) => ![201, 403, 409].includes(code)),
      [],
    );
  });

  it('a server with a slow link gets its turn beside one that keeps charging', async () => {
    const { secrets, quota } = await withQuota(1e6);
    let isDone = false;
    const charging = (async () => {
      for (let i = 0; !isDone; i++) await a.must('POST', secrets, named(`fast-${i}`));
    })();
    link.beforeTxn = () => sleep(30);
    try {
      await b.must('POST', secrets, named('slow'));
      await b.must('PATCH', quota, { spec: { hard: { secrets: 2e6 } } });
    } finally {
      isDone = true;
      await charging;
    }
  });

  it('a resource that cannot be read holds up no other', async () => {
    const path = await namespace();
    kv.put1(`/registry/podtemplates/${path.split('/').at(-1)}/damaged`, Buffer.from('{'));
    const hard = { secrets: 1, 'count/podtemplates': 1 };
    await a.must('POST', `${path}/resourcequotas`, { ...named('q'), spec: { hard } });
    await a.must('POST', `${path}/secrets`, named('s'));
    await a.must('DELETE', `${path}/secrets/s`);
    const usage = async () => (await a.must('GET', `${path}/resourcequotas/q`)).status.used;
    await eventually('the share is free', async () => (await usage()).secrets === '0');
    assert.deepEqual(await usage(), { secrets: '0' });
  });

  it('the objects of a CRD that the controller does not serve are not counted as absent', async () => {
    const versions = [{ name: 'v1', served: false, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
    const spec = { group: 'acme.io', scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions };
    await a.must('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      ...named('widgets.acme.io'),
      spec,
    });
    const quotas = `${await namespace()}/resourcequotas`;
    const hard = { 'count/widgets.acme.io': 1, 'count/misspelt.acme.io': 1 };
    await a.must('POST', quotas, { ...named('q'), spec: { hard } });
    const used = await eventually('a count', async () => (await a.must('GET', `${quotas}/q`)).status.used);
    assert.deepEqual(used, { 'count/misspelt.acme.io': '0' });
  });

  it('the controller frees shares while creates continue, and never one that is in use', async () => {
    const { secrets, used } = await withQuota(4);
    const live = new Set<string>();
    const churn = async (client: typeof a, id: number): Promise<void> => {
      for (let i = 0; i < 8; i++) {
        const name = `s${id}-${i}`;
        await eventually('a free share', async () => (await client.send('POST', secrets, named(name))).code === 201, {
          everyMs: 1,
        });
        assert.ok(live.add(name).size <= 4);
        await nextTurn();
        live.delete(name);
        await client.must('DELETE', `${secrets}/${name}`);
      }
    };
    await Promise.all([a, b, a, b, a, b].map(churn));
    await eventually('all shares are free', async () => (await used()) === 0);
  });
});

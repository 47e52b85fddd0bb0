import assert from 'node:assert/strict';
import type { IncomingHttpHeaders } from 'node:http';
import { Agent, request } from 'node:https';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, until } from '../../kit/wait.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

/** A store with slow transactions, so that requests overlap. */
class SlowKv extends MemoryKv {
  delayMs = 0;
  override async txn(...args: Parameters<MemoryKv['txn']>): ReturnType<MemoryKv['txn']> {
    if (this.delayMs > 0) await sleep(this.delayMs);
    return super.txn(...args);
  }
}

interface Answer {
  readonly code: number;
  readonly headers: IncomingHttpHeaders;
}

describe('a server with priority and fairness', { timeout: 60_000 }, () => {
  const kv = new SlowKv();
  const agents: Agent[] = [];
  let server: WholeServer;

  /** Sends requests as one user, over connections of their own. A watch resolves with its headers, and stays open. */
  const client = (token: string) => {
    const agent = new Agent({ ca: server.tls.ca, keepAlive: true });
    agents.push(agent);
    return (method: string, path: string, body?: object): Promise<Answer> =>
      new Promise((resolve, reject) => {
        const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
        const sent = request(server.url + path, { method, agent, headers, timeout: 20_000 }, (response) => {
          response.resume();
          const answer = { code: response.statusCode ?? 0, headers: response.headers };
          if (path.includes('watch=true')) resolve(answer);
          else response.on('end', () => resolve(answer));
        });
        sent.on('error', reject);
        sent.end(body === undefined ? undefined : JSON.stringify(body));
      });
  };

  before(async () => {
    const csv = 'greedy-token,greedy,1\nmodest-token,modest,2\nadmin-token,admin,3,"system:masters"\n';
    server = await startWholeServer({ kv, tokenFile: { path: 'tokens', csv }, maxReads: 20, maxWrites: 20 });
    // The leader creates the default rules after the server has become ready.
    const classified = async (): Promise<boolean> => {
      const { body } = await server.send('GET', '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/global-default');
      const { headers } = await client('modest-token')('GET', '/version');
      return body.metadata.uid !== undefined && headers['x-kubernetes-pf-flowschema-uid'] === body.metadata.uid;
    };
    await eventually('the default FlowSchemas', classified, { timeoutMs: 20_000 });
    const subjects = ['greedy', 'modest'].map((name) => ({
      kind: 'User',
      name,
      apiGroup: 'rbac.authorization.k8s.io',
    }));
    await server.send('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'people' },
      subjects,
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    });
  });
  after(async () => {
    for (const agent of agents) agent.destroy();
    await server.close();
  });

  it('reports how a request was classified, even a rejected one', async () => {
    const { body } = await server.send('GET', '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/global-default');
    const levels = '/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/global-default';
    const level = (await server.send('GET', levels)).body;
    const send = client('modest-token');
    for (const [path, code] of [
      ['/api/v1/namespaces/default', 200],
      ['/api/v1/namespaces/none', 404],
    ] as const) {
      const { code: found, headers } = await send('GET', path);
      assert.equal(found, code);
      assert.equal(headers['x-kubernetes-pf-flowschema-uid'], body.metadata.uid);
      assert.equal(headers['x-kubernetes-pf-prioritylevel-uid'], level.metadata.uid);
    }
  });

  it('serves a modest client while a greedy one floods it, using a newly created priority level', async () => {
    const api = '/apis/flowcontrol.apiserver.k8s.io/v1';
    const queuing = { queues: 16, handSize: 2, queueLengthLimit: 4 };
    await server.send('POST', `${api}/prioritylevelconfigurations`, {
      metadata: { name: 'people' },
      spec: {
        type: 'Limited',
        limited: {
          nominalConcurrencyShares: 20,
          borrowingLimitPercent: 0,
          limitResponse: { type: 'Queue', queuing },
        },
      },
    });
    const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] };
    const schema = await server.send('POST', `${api}/flowschemas`, {
      metadata: { name: 'people' },
      spec: {
        priorityLevelConfiguration: { name: 'people' },
        matchingPrecedence: 50,
        distinguisherMethod: { type: 'ByUser' },
        rules: [{ subjects: [{ kind: 'User', user: { name: '*' } }], resourceRules: [everything] }],
      },
    });
    const [greedy, modest, admin] = ['greedy-token', 'modest-token', 'admin-token'].map(client);
    assert.ok(greedy && modest && admin);
    const make = (send: typeof greedy, name: string): Promise<Answer> =>
      send('POST', '/api/v1/namespaces/default/configmaps', { metadata: { name } });
    let warmUps = 0;
    const takesEffect = async (): Promise<boolean> => {
      const { headers } = await make(modest, `warm-up-${warmUps++}`);
      return headers['x-kubernetes-pf-flowschema-uid'] === schema.body.metadata.uid;
    };
    await until(takesEffect, { what: 'the new FlowSchema takes effect', everyMs: 20 });
    kv.delayMs = 500;
    const counts = { served: 0, refused: 0 };
    const flood = Array.from({ length: 60 }, async (_, i) => {
      const { code, headers } = await make(greedy, `greedy-${i}`);
      counts[code === 201 ? 'served' : 'refused']++;
      if (code !== 201) assert.deepEqual([code, Number(headers['retry-after']) > 0], [429, true]);
    });
    await sleep(100);
    assert.equal((await make(modest, 'modest')).code, 201);
    const servedBefore = counts.served;
    await Promise.all(flood);
    kv.delayMs = 0;
    assert.ok(counts.refused > 0, 'what one client may let wait has a bound');
    assert.ok(servedBefore < counts.served, 'the modest client waited until the greedy one had all it wanted');
    assert.equal((await make(admin, 'admin')).code, 201);
    const text = String((await server.send('GET', '/metrics')).body);
    const labels = 'priority_level="people",flow_schema="people",reason="queue-full"';
    assert.ok(text.includes(`apiserver_flowcontrol_rejected_requests_total{${labels}} ${counts.refused}`));
    assert.match(text, /apiserver_flowcontrol_nominal_limit_seats\{priority_level="people"\} 4/);
    const flow = 'priority_level="people",flow_schema="people"';
    const value = (metric: string): number =>
      Number(
        text
          .split('\n')
          .find((line) => line.startsWith(`apiserver_flowcontrol_${metric} `))
          ?.split(' ')[1],
      );
    // The admitted requests have finished, each with one seat.
    const admitted = value(`dispatched_requests_total{${flow}}`);
    assert.equal(value(`request_execution_seconds_count{${flow},type="regular"}`), admitted);
    assert.equal(value(`work_estimated_seats_sum{${flow}}`), admitted);
    assert.ok(value(`request_dispatch_no_accommodation_total{${flow}}`) > 0);
    assert.equal(value(`current_inqueue_seats{${flow}}`), 0);
    assert.ok(value('current_limit_seats{priority_level="people"}') >= 4);
  });

  it('leaves no watch in the place of another request', async () => {
    const send = client('modest-token');
    // One at a time, because a watch does need a seat until it has begun, and the queues are short.
    for (let i = 0; i < 60; i++)
      assert.equal((await send('GET', '/api/v1/namespaces/default/configmaps?watch=true')).code, 200);
    assert.equal((await send('GET', '/api/v1/namespaces/default')).code, 200);
  });
});

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ActiveFault, FaultEvent, RecordedRequest } from '../../../embed/keelson.d.ts';
import { ask, send } from '../../embed/ask.ts';

/** Calls a client's typed function for a method of the control interface. It rejects with the client's error. */
export type Call = <Result = unknown>(method: string, args?: object) => Promise<Result>;

/** The cluster that the scenarios of one language share. */
export const OPTIONS = { members: 3, emulatedVersion: '1.35' };

const MAPS = '/api/v1/namespaces/default/configmaps';
const HOUR_MS = 3_600_000;

const configMap = (name: string): string => `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}}`;
const user = (call: Call, name: string) => call<string>('kubeconfigOf', { name, groups: ['system:masters'] });
const inject = (call: Call, fault: object) => call<ActiveFault>('faults.inject', { fault });
const create = (kubeconfig: string, name: string) =>
  send(kubeconfig, { method: 'POST', path: MAPS, body: { metadata: { name } } });

/** Each runs through the client of every language, and checks the effect with its own Kubernetes client. */
export const SCENARIOS: Readonly<Record<string, (call: Call, admin: string) => Promise<void>>> = {
  'the options take effect, and a CRD is served once it is applied': async (call, admin) => {
    assert.equal((await ask(admin, 'GET', '/version')).body['minor'], '35');
    await call('applyFiles', { paths: ['examples/operator/crd.yaml'] });
    assert.equal((await ask(admin, 'GET', '/apis/example.com/v1/databases')).status, 200);
  },

  'a user without groups has no permissions': async (call) => {
    assert.equal((await ask(await call('kubeconfigOf', { name: 'guest' }), 'GET', MAPS)).status, 403);
  },

  'a fault that cannot fire has a warning, and the lost response has two names': async (call) => {
    const fault = { kind: 'lost-response', user: 'nobody', resource: 'configmap' };
    const { id, warning } = await call<ActiveFault>('faults.inject', { fault });
    assert.match(
      warning ?? '',
      /^the fault "nobody: lose the response .*" cannot fire: .* use the plural, "configmaps"$/,
    );
    await call('faults.heal', { id });
  },

  'a conflict hits one update, and is recorded': async (call) => {
    const app = await user(call, 'writer');
    const { id } = await inject(call, { kind: 'conflict', user: 'writer', group: '', subresource: '' });
    await assert.rejects(call('faults.wait', { id, timeoutMs: 1 }), /has not fired/);
    const { body } = await create(app, 'contested');
    assert.equal((await send(app, { method: 'PUT', path: `${MAPS}/contested`, body })).status, 409);
    assert.equal(await call('fired', { id }), 1);
    const requests = await call<RecordedRequest[]>('faults.requests', { user: 'writer' });
    assert.deepEqual(
      requests.map(({ verb, name, code, isWrite, faults }) => [verb, name, code, isWrite, faults]),
      [
        ['create', 'contested', 201, true, []],
        ['update', 'contested', 409, true, [id]],
      ],
    );
    const event = (await call<FaultEvent[]>('faults.events')).at(-1);
    assert.deepEqual([event?.type, event?.request], ['fired', requests[1]?.id]);
  },

  'every field of a fault arrives': async (call) => {
    const object = { group: 'apps', resource: 'deployments', subresource: 'status', namespace: 'shop', name: 'web*' };
    for (const fault of [
      { kind: 'error', code: 429, retryAfterSeconds: 2, realistic: true, verb: ['get', 'list'], nth: 2, times: 3 },
      { kind: 'delay', ms: 1500, forMs: HOUR_MS, times: 'always', ...object },
      { kind: 'lose-response', as: 'timeout' },
      { kind: 'stale-read', revision: 2 },
    ])
      await inject(call, { ...fault, user: 'idle' });
    assert.deepEqual(
      (await call<ActiveFault[]>('faults.active')).map(({ text }) => text),
      [
        'idle: return 429 to get or list #2-4',
        'idle: delay every request of deployments.apps/status web* in shop by 1.5 s, for 3600 s',
        'idle: lose the response to write #1 (timeout)',
        'idle: serve stale data to read #1',
      ],
    );
    await call('faults.heal');
    assert.deepEqual(await call('faults.active'), []);
  },

  'a test acts between a write and its response': async (call, admin) => {
    const { id } = await inject(call, { kind: 'after-write', user: 'held' });
    const creating = create(await user(call, 'held'), 'held');
    await call('faults.wait', { id, timeoutMs: 60_000 });
    assert.equal((await ask(admin, 'GET', `${MAPS}/held`)).status, 200);
    assert.equal(await Promise.race([creating, 'waiting']), 'waiting');
    await call('faults.heal', { id });
    assert.equal((await creating).status, 201);
  },

  "an etcd client gets its user's faults": async (call) => {
    const [endpoint] = await call<string[]>('faults.etcdEndpointsOf', { user: 'etcd' });
    await inject(call, { kind: 'error', code: 503, user: 'etcd' });
    assert.equal((await fetch(`${endpoint}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' })).status, 503);
  },

  'a webhook is called until it is removed': async (call) => {
    const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];
    assert.ok(existsSync(join(await call('addWebhook', { type: 'validating', rules }), 'tls.key')));
    await assert.rejects(call('apply', { manifests: configMap('checked') }), /failed calling webhook/);
    await call('removeServer');
    await call('apply', { manifests: configMap('checked') });
  },

  'the clock advances': async (call) => {
    const beforeMs = await call<number>('now');
    await call('advance', { ms: 20_000 });
    const passedMs = (await call<number>('now')) - beforeMs;
    assert.ok(passedMs >= 19_999 && passedMs < HOUR_MS, `${passedMs} ms have passed`);
  },

  'the cluster survives a killed leader': async (call) => {
    const { masters } = await call<ActiveFault>('kill', { target: 'leader' });
    assert.equal(masters.length, 1);
    assert.notEqual(await call('faults.leader'), masters[0]);
    await call('faults.ready');
    await call('apply', { manifests: configMap('later') });
  },
};

/** Calls that fail, with the same message in every language. */
export const MISTAKES: readonly (readonly [method: string, args: object, message: RegExp])[] = [
  ['start', { members: 10 }, /^members must be a whole number from 1 to 9, not 10$/],
  ['advance', { ms: -1 }, /^the clock can advance by 0 to 2678400000 ms, not by -1$/],
  ['stopMember', { index: 3 }, /^there is no member 3: there are 3$/],
  ['startMember', { index: -1 }, /^there is no member -1: there are 3$/],
  ['apply', { manifests: 'crd.yaml' }, /^apply takes YAML text or objects, not a path/],
  ['apply', { manifests: configMap('A_') }, /^ConfigMap A_: ConfigMap "A_" is invalid: metadata.name/],
  ['applyFiles', { paths: ['absent.yaml'] }, /^cannot read manifests: there is no file or folder ".*absent.yaml"/],
  ['routeService', { name: 'absent' }, /^services "absent" not found$/],
  ['addWebhook', { type: 'conversion' }, /^crd must be a string, not undefined$/],
  ['kill', { target: [7] }, /^there is no such instance: the cluster has 3$/],
  ['faults.inject', { fault: { kind: 'flood' } }, /^unknown fault "flood"; the kinds are kill, /],
  ['faults.inject', { fault: { kind: 'conflict' } }, /^conflict: user is required$/],
  ['faults.inject', { fault: { kind: 'kill', bumpRevision: 0 } }, /^kill: unknown field "bumpRevision"; it takes /],
  [
    'faults.inject',
    { fault: { kind: 'error', user: 'a', code: 404 } },
    /^error: code must be one of 403, .*, not 404$/,
  ],
];

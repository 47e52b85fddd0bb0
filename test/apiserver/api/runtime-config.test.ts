import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { parseRuntimeConfig, servedVersions } from '../../../apiserver/api/runtime-config.ts';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const configOf = (flag: string) => {
  const config = parseRuntimeConfig(flag);
  assert.ok(typeof config !== 'string', String(config));
  return config;
};

describe('--runtime-config', () => {
  it('rejects invalid values', () => {
    for (const flag of ['batch/v1beta1=maybe', 'a b=true', 'api/all=false'])
      assert.equal(typeof parseRuntimeConfig(flag), 'string', flag);
    assert.deepEqual(
      [...configOf('batch/v1beta1, api/beta=false')],
      [
        ['batch/v1beta1', true],
        ['api/beta', false],
      ],
    );
  });

  it('brings back no removed version with a wildcard', () => {
    assert.equal(servedVersions(KINDS, configOf('api/all=true,api/beta=true')).length, KINDS.length);
  });

  it('serves a named beta version in the releases that have it', async (t) => {
    const runtimeConfig = configOf(
      'admissionregistration.k8s.io/v1beta1,networking.k8s.io/v1beta1,storage.k8s.io/v1beta1',
    );
    const added = (['1.35', '1.36', '1.37'] as const).map(
      (release) => servedVersions(KINDS, runtimeConfig, featuresOf(release)).length - KINDS.length,
    );
    assert.deepEqual(added, [3, 5, 2]);
    const server = await startWholeServer({ runtimeConfig });
    t.after(() => server.close());
    const path = (version: string) => `/apis/storage.k8s.io/${version}/volumeattributesclasses`;
    const made = await server.send('POST', path('v1beta1'), {
      metadata: { name: 'a' },
      driverName: 'd',
      parameters: { a: 'b' },
    });
    assert.equal(made.body.apiVersion, 'storage.k8s.io/v1beta1');
    assert.deepEqual((await server.send('GET', `${path('v1')}/a`)).body, {
      ...made.body,
      apiVersion: 'storage.k8s.io/v1',
    });
    assert.equal((await server.send('GET', '/openapi/v3/apis/storage.k8s.io/v1beta1')).code, 200);
  });

  it('names the enabled versions that are not served at the start', async () => {
    const versions = ['api/all', 'resource.k8s.io/v1beta1', 'storagemigration.k8s.io/v1', 'apps/v1/ships'];
    const logged: unknown[] = [];
    const logger = {
      info: () => undefined,
      error: () => undefined,
      warn: (fields: unknown) => void logged.push(fields),
    };
    const runtimeConfig = configOf(`${versions},api/ga,v1,batch,batch/v1beta1,api/alpha=false`);
    await (await startWholeServer({ runtimeConfig, logger })).close();
    assert.deepEqual(logged[0], { versions });
  });

  describe('older versions', () => {
    let server: WholeServer;
    before(async () => {
      const flag = 'batch/v1beta1=true,policy/v1beta1=true,discovery.k8s.io/v1beta1=true,autoscaling/v1=false';
      server = await startWholeServer({ runtimeConfig: configOf(flag) });
    });
    after(() => server.close());
    const versionsOf = async (group: string): Promise<readonly string[]> =>
      (await server.send('GET', `/apis/${group}`)).body.versions.map((one: { version: string }) => one.version);

    it('are in discovery after the current one, and disabled versions are not', async () => {
      assert.deepEqual(await versionsOf('batch'), ['v1', 'v1beta1']);
      assert.deepEqual(await versionsOf('autoscaling'), ['v2']);
    });

    it('serve the objects of v1', async () => {
      const pod = { containers: [{ name: 'a', image: 'b' }], restartPolicy: 'Never' };
      const jobTemplate = { spec: { template: { spec: pod } } };
      const path = '/apis/batch/v1beta1/namespaces/default/cronjobs';
      const job = { metadata: { name: 'old' }, spec: { schedule: '@daily', jobTemplate } };
      const created = await server.send('POST', path, job);
      assert.equal(created.code, 201, JSON.stringify(created.body));
      assert.equal(created.body.apiVersion, 'batch/v1beta1');
      const now = await server.send('GET', '/apis/batch/v1/namespaces/default/cronjobs/old');
      assert.deepEqual([now.body.apiVersion, now.body.spec.schedule], ['batch/v1', '@daily']);
    });

    it('warn in each response that they are deprecated, even in errors', async () => {
      const path = '/apis/batch/v1beta1/namespaces/default/cronjobs';
      const warning = 'batch/v1beta1 CronJob is deprecated in v1.21+, unavailable in v1.25+; use batch/v1 CronJob';
      for (const [method, where, code] of [
        ['GET', path, 200],
        ['GET', `${path}?watch=1&timeoutSeconds=1`, 200],
        ['GET', `${path}/none`, 404],
        ['DELETE', `${path}/none`, 404],
        ['DELETE', path, 200],
      ] as const) {
        const answer = await server.send(method, where);
        assert.deepEqual([answer.code, answer.warnings], [code, [warning]], `${method} ${where}`);
      }
    });

    it('preserve the meaning of a budget’s empty selector', async () => {
      const at = (version: string): string => `/apis/policy/${version}/namespaces/default/poddisruptionbudgets`;
      const budget = (name: string) => ({ metadata: { name }, spec: { minAvailable: 1, selector: {} } });
      await server.send('POST', at('v1beta1'), budget('nothing'));
      await server.send('POST', at('v1'), budget('everything'));
      const selector = async (version: string, name: string): Promise<string> =>
        JSON.stringify((await server.send('GET', `${at(version)}/${name}`)).body.spec.selector);
      assert.equal(await selector('v1beta1', 'nothing'), '{}');
      assert.match(await selector('v1', 'nothing'), /"operator":"Exists"/);
      assert.match(await selector('v1beta1', 'everything'), /"operator":"DoesNotExist"/);
    });

    it('show the topology of an endpoint as labels', async () => {
      const at = (version: string): string => `/apis/discovery.k8s.io/${version}/namespaces/default/endpointslices`;
      const topology = { 'topology.kubernetes.io/zone': 'a', 'kubernetes.io/hostname': 'n1', rack: 'r' };
      const endpoints = [{ addresses: ['10.0.0.1'], nodeName: 'n1', topology }];
      const slice = { metadata: { name: 's' }, addressType: 'IPv4', endpoints, ports: [] };
      assert.equal((await server.send('POST', at('v1beta1'), slice)).code, 201);
      const [now] = (await server.send('GET', `${at('v1')}/s`)).body.endpoints;
      assert.deepEqual([now.zone, now.nodeName, now.deprecatedTopology], ['a', 'n1', { rack: 'r' }]);
      const [old] = (await server.send('GET', `${at('v1beta1')}/s`)).body.endpoints;
      assert.deepEqual(old.topology, topology);
    });
  });
});

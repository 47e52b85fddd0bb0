import assert from 'node:assert/strict';
import { it } from 'node:test';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import { tuningOf } from '../../config/apiserver/tuning-options.ts';
import { namedRows } from '../../config/describe.ts';
import { Settings } from '../../config/settings.ts';
import { APISERVER_SETTINGS } from '../../config/table/apiserver.ts';
import { startWholeServer } from './kit/server.ts';

const as = (kind: string) => ({ accept: `application/json;v=v1beta1;g=config.k8s.io;as=${kind}` });

it('serves /flagz without secrets and /statusz, to users who may monitor', async (t) => {
  const secrets = namedRows(APISERVER_SETTINGS).filter(({ secret }) => secret);
  const settings = Settings.of('apiserver', {
    ...Object.fromEntries(secrets.map(({ name }) => [name, 'hunter2'])),
    'service-account-jwks-uri': 'https://user:hunter2@127.0.0.1/keys',
    'event-ttl': '5m',
  });
  const server = await startWholeServer({ tuning: tuningOf(settings) });
  t.after(() => server.close());
  const get = (path: string, headers = {}) => server.send('GET', path, undefined, headers);
  const [text, { body: flagz }] = [await get('/flagz', { accept: '*/*' }), await get('/flagz', as('Flagz'))];
  assert.match(text.body, /^secure-port=6443$/m);
  assert.deepEqual([flagz.kind, flagz.flags['event-ttl']], ['Flagz', settings.textOf('event-ttl')]);
  assert.doesNotMatch(JSON.stringify([text, flagz]), /hunter2/);
  const { body } = await get('/statusz', as('Statusz'));
  assert.deepEqual([body.apiVersion, body.emulationVersion], ['config.k8s.io/v1beta1', '1.37']);
  for (const path of body.paths) assert.ok((await get('/')).body.paths.includes(path), path);
  for (const headers of [as('Flagz'), { accept: 'application/json' }])
    assert.equal((await get('/statusz', headers)).code, 406);
  for (const path of ['/flagz', '/statusz'])
    for (const [group, code] of [
      ['system:monitoring', 200],
      ['others', 403],
    ] as const)
      assert.equal(
        (await get(path, { accept: '*/*', 'impersonate-user': 'u', 'impersonate-group': group })).code,
        code,
      );
});

it('has neither page before 1.36', async (t) => {
  const server = await startWholeServer({ tuning: { features: featuresOf('1.35') } });
  t.after(() => server.close());
  for (const path of ['/flagz', '/statusz']) assert.equal((await server.send('GET', path)).code, 404);
});

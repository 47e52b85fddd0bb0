import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { controlCluster } from '../../embed/control/cluster.ts';
import { serveMethods } from '../../embed/control/server.ts';
import { FAULT_KINDS } from '../../fault-injection/catalogue.ts';
import { callControl } from './ask.ts';

test('the control interface checks the token, the method and every argument', { timeout: 120_000 }, async (t) => {
  const cluster = controlCluster();
  const { address, close } = await serveMethods(cluster.methods);
  t.after(() => cluster.stop().finally(close));
  const failure = async (method: string, args: object | string, token = address.token): Promise<string> => {
    const { code, error } = await callControl({ ...address, token }, method, args);
    return `${code} ${error?.reason}: ${error?.message}`;
  };
  for (const token of ['', `${address.token}x`]) assert.match(await failure('start', {}, token), /^401 Unauthorized/);
  assert.equal(await failure('now', {}), '400 InvalidArgument: the cluster has not started');
  const { result } = await callControl<{ kubeconfig: string }>(address, 'start', { nodes: 0, seed: 1 });
  await callControl(address, 'faults.inject', { fault: { kind: 'cut-off', user: 'typo' } });
  for (const [method, args, expected] of [
    ['start', {}, /^400 .* already called/],
    ['constructor', {}, /^404 UnknownMethod: .* serves POST \/v1\/NAME for start, /],
    ['../v2/now', {}, /^404 UnknownMethod: POST \/v2\/now is unknown/],
    ['now', '{', /^400 .*JSON/],
    ['now', 'null', /^400 .* must be a JSON object/],
    ['advance', { ms: '5' }, /^400 .* the clock can advance by 0 to/],
    ['kubeconfigOf', {}, /^400 .* name must be a string/],
    ['kubeconfigOf', { name: 'a', groups: 'b' }, /^400 .* groups must be a list of strings, not b$/],
    ['stopMember', { index: 'length' }, /^400 .* index must be a number/],
    ['removeServer', { id: 1 }, /^400 .* there is no webhook or route 1$/],
    ['faults.heal', { id: 2 }, /^400 .* there is no fault 2$/],
    ['faults.wait', { id: 1, timeoutMs: 0 }, /^500 Failed: .* has not fired after 0 s; that user has sent no request$/],
    ['apply', { manifests: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } } }, /^422 Rejected: Pod a: /],
  ] as const)
    assert.match(await failure(method, args), expected);
  for (const method of Object.keys(cluster.methods)) assert.match(await failure(method, { typo: 1 }), /^400 /, method);

  const before = await callControl<number>(address, 'now');
  await callControl(address, 'advance', { ms: 60_000 });
  assert.ok((await callControl<number>(address, 'now')).result >= before.result + 60_000);
  await cluster.stop();
  assert.ok(!existsSync(result.kubeconfig));
});

test('the manual has every method, and the clients have every kind of fault with its fields', async () => {
  const read = (path: string): Promise<string> => readFile(path, 'utf8');
  const manual = await read('docs/reference/control-interface.md');
  for (const method of Object.keys(controlCluster().methods)) assert.ok(manual.includes(`\`${method}\``), method);
  const go = await read('clients/go/fault.go');
  const python = (await read('clients/python/pytest_keelson/_types.py')).replaceAll('_', '');
  for (const [kind, { fields }] of Object.entries(FAULT_KINDS)) {
    assert.ok(go.includes(`Kind = "${kind}"`), kind);
    for (const field of fields)
      assert.ok(go.includes(`json:"${field},`) && python.includes(` ${field.toLowerCase()}: `), field);
  }
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { momentParameter } from '../../cli/past/client.ts';
import { splitName } from '../../cli/past/names.ts';
import { historyOutput } from '../../cli/past/output.ts';
import { findKind } from '../../kube-client/kind-names.ts';

describe('the arguments and output of history, diff and undelete', () => {
  it('finds a kind as kubectl does', () => {
    const kinds = [
      { group: '', plural: 'services', singular: 'service', kind: 'Service', shortNames: ['svc'] },
      { group: 'knative.dev', plural: 'services', singular: 'service', kind: 'Service', shortNames: ['gate'] },
      { group: 'acme.io', plural: 'gates', singular: 'gate', kind: 'Gate', shortNames: [] },
    ];
    for (const [text, index] of [
      ['SVC', 0],
      ['service', 0],
      ['services.v1.', 0],
      ['Service.knative.dev', 1],
      ['services.v1beta1.knative.dev', 1],
      ['gate', 2],
      ['svc.acme.io', -1],
    ] as const)
      assert.equal(findKind(kinds, text), kinds[index], text);
    assert.deepEqual(splitName(['ns', 'shop']), splitName(['ns/shop']));
    for (const text of ['/shop', 'ns/', 'a/b/c']) assert.throws(() => splitName([text]), /expected KIND\/NAME/);
  });

  it('takes a time, a duration or a revision', () => {
    const nowMs = Date.parse('2026-03-01T12:00:00Z');
    for (const text of ['10m', '10 minutes ago', '2026-03-01 12:50+01:00'])
      assert.equal(momentParameter('at', text, nowMs), '2026-03-01T11:50:00.000Z');
    assert.equal(momentParameter('at', '42', nowMs), '42');
    for (const text of ['', 'noon', '-1', '2026-02-30']) assert.throws(() => momentParameter('at', text), /for --at/);
  });

  it('masks Secrets in both formats, and prints no control characters', () => {
    const version = (word: string, event: 'created' | 'changed') => {
      const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': word, [`\u001b[2J${event}`]: '' };
      const object = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db', annotations }, data: { word } };
      return { revision: 1, source: 'live', event, object } as const;
    };
    const name = { group: '', resource: 'secrets', kind: 'Secret', namespace: 'shop', name: 'db' };
    const report = { ...name, versions: [version('hidden2', 'changed'), version('hidden1', 'created')], notes: [] };
    const output = historyOutput(report, { limit: 5 });
    assert.doesNotMatch(JSON.stringify(output), /hidden/);
    assert.match(output.text, /data\.word: .* \(changed\)/);
    assert.ok(!output.text.includes('\u001b'));
    assert.match(historyOutput(report, { limit: 5, showSecrets: true }).text, /"hidden1" -> "hidden2"/);
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KINDS } from '../../apiserver/api/kinds.ts';
import { describeFinding, Findings } from '../../server/kubeadm/findings.ts';
import { MissingFeatureUsers } from '../../server/kubeadm/missing-features.ts';

test('only a named finding can be accepted, and only by its whole name', () => {
  const findings = new Findings(['tls/versions', 'etcd', 'update', 'api/a_b_c']);
  findings.differ('tls/versions', 'accepted');
  findings.differ('api/a,b c', 'accepted as it is printed');
  findings.differ('update/pods', 'only its subject is given');
  findings.block('etcd', 'has no name');
  assert.deepEqual(findings.blockers.map(describeFinding), [
    'update/pods: only its subject is given',
    'etcd: has no name',
  ]);
});

test("an accepted name that only resembles a blocker's is pointed out", () => {
  const findings = new Findings(['not-compared/secret', 'kube-apiserver/Gate', 'read/pods', 'tls/versions']);
  for (const name of ['not-compared/secrets', 'kube-apiserver/Gate=true', 'read/pods', 'read/nodes'])
    findings.differ(name, 'differs');
  findings.noteMisspelled();
  assert.deepEqual(findings.all.slice(4).map(describeFinding), [
    'accept-differences: no finding has the name not-compared/secret (Did you mean not-compared/secrets?)',
    'accept-differences: no finding has the name kube-apiserver/Gate (Did you mean kube-apiserver/Gate=true?)',
  ]);
  assert.equal(findings.blockers.length, 3);
});

for (const [kept, expected] of [
  ['kube-scheduler', /^feature\/VolumeRecycling: persistentvolumes\/v1 and 1 more: Keelson lacks [^,]*$/],
  ['kube-controller-manager', /^$/],
] as const)
  test(`the blockers for a missing feature if ${kept} keeps running`, () => {
    const [users, findings] = [new MissingFeatureUsers([kept]), new Findings()];
    for (const kind of KINDS)
      for (const [i, persistentVolumeReclaimPolicy] of ['Retain', 'Recycle', 'Recycle'].entries())
        users.add(kind, () => ({ metadata: { name: `v${i}` }, spec: { persistentVolumeReclaimPolicy } }));
    users.writeTo(findings);
    assert.match(findings.blockers.map(({ name, message }) => `${name}: ${message}`).join(), expected);
  });

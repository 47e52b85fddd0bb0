import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_GATES, GATES, isOnByDefault, stateOf } from '../../apiserver/scheme/gates.ts';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import { gateProblems, readFeatures } from '../../config/apiserver/kube-gates.ts';
import { Settings } from '../../config/settings.ts';

const featuresWith = (release: string, gates = '') =>
  readFeatures(Settings.of('apiserver', { 'emulated-version': release, 'feature-gates': gates }));

test('every release accepts all of its gates at their defaults', () => {
  for (const release of RELEASES) {
    const known = [...ALL_GATES].filter(([, facts]) => stateOf(facts, release) !== '.');
    const values = new Map(known.map(([name, facts]) => [name, isOnByDefault(facts, release)]));
    assert.deepEqual(gateProblems(release, values), []);
  }
});

test('the table of gates is well formed', () => {
  for (const [name, { life, needs = [] }] of ALL_GATES) {
    assert.match(life, /^\.*[-+]*[TF]*\.?$/, name);
    assert.ok(life.length <= RELEASES.length && needs.every((needed) => needed in GATES), name);
  }
});

for (const [release, gates, error] of [
  ['1.34', 'ConstrainedImpersonation=false', /1.34 does not have this gate; it exists in 1.35, 1.36, 1.37, 1.38$/],
  ['1.37', 'SidecarContainers=true', /1.37 does not have this gate; it exists in 1.34, 1.35, 1.36$/],
  ['1.37', 'HostnameOverride=false', /1.37 has locked this gate to true/],
  ['1.35', 'MutatingAdmissionPolicy=true', /only the stable version .* --emulated-version 1.36$/],
  ['1.36', 'ClusterTrustBundleProjection=true', /depends on ClusterTrustBundle/],
  ['1.35', 'RestartAllContainersOnContainerExits=true', /also set NodeDeclaredFeatures=true/],
  ['1.37', 'InOrderInformers=false', /locked/],
  ['1.33', '', /"1.33" .*1.34, 1.35, 1.36, 1.37 or 1.38/],
  ['etcd=1.35', '', /1.34, 1.35, 1.36, 1.37 or 1.38/],
] as const)
  test(`${release} rejects ${gates}`, () => assert.throws(() => featuresWith(release, gates), error));

test('a gate can be switched on before it is on by default', () => {
  const isOff = (gates: string): boolean => featuresWith('1.34', gates).disabledGates.includes('HostnameOverride');
  assert.deepEqual([isOff(''), isOff('HostnameOverride=true')], [true, false]);
});

for (const text of ['1.35', 'kube=1.35', 'v1.35', '1.35.2', 'kube=v1.35.0', '1.35.x'])
  test(`--emulated-version ${text}`, () => assert.equal(featuresWith(text).release, '1.35'));

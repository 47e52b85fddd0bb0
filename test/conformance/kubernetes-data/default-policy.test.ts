import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parse } from 'yaml';
import type { ClusterRole } from '../../../apiserver/api/rbac/cluster-role.ts';
import { bootstrapPolicy } from '../../../apiserver/authz/policy/bootstrap.ts';
import { kubernetesBytes, noKubernetesData } from './data.ts';

type Named = Pick<ClusterRole, 'kind' | 'metadata'>;
const keyOf = ({ kind, metadata }: Named): string => `${kind} ${metadata.namespace ?? ''}/${metadata.name}`;
const byKey = (objects: readonly Named[]): Map<string, Named> => new Map(objects.map((one) => [keyOf(one), one]));

it("has the default roles and bindings of Kubernetes, without OpenShift's additions", {
  skip: noKubernetesData,
}, () => {
  const { items } = parse(kubernetesBytes('bootstrap.yaml').toString()) as { items: ClusterRole[] };
  const recorded = items
    .filter(({ kind }) => /Role/.test(kind ?? ''))
    .filter((one) => !/service-ca-cert/.test(keyOf(one)));
  for (const role of recorded)
    if (role.rules) role.rules = role.rules.filter(({ resources }) => resources?.[0] !== 'endpointslices/restricted');
  assert.deepEqual(byKey(Object.values(bootstrapPolicy()).flat()), byKey(recorded));
});

/** Families for the controllers that the others reach rarely or never. */
import { generateKeyPairSync } from 'node:crypto';
import { certificateRequest } from '../../../apiserver/kit/certificate-request.ts';
import type { Family } from '../families/draw.ts';
import { createNodes } from '../families/nodes.ts';
import { behave, createBudget, drawPod, podMoves } from '../families/pods.ts';
import { createStorage, drawClaim } from '../families/storage.ts';
import type { Body } from '../kinds.ts';
import { create, patch, remove, type Write } from '../steps.ts';

/** ServiceAccounts with tokens, and the published CA. */
export const accounts: Family = (draw) => {
  const token = (name: string): Write =>
    create('secrets', name, {
      metadata: { annotations: { 'kubernetes.io/service-account.name': name } },
      type: 'kubernetes.io/service-account-token',
    });
  const label = { metadata: { labels: { backup: 'yes' } } };
  const foreignCa = (): Body =>
    draw.one({ data: { 'ca.crt': 'another CA' } }, { data: { extra: 'text' } }, { metadata: { annotations: null } });
  return {
    setup: [
      [create('serviceaccounts', 'robot', {}), token('robot'), token('default')],
      [patch('serviceaccounts', 'default', label), patch('configmaps', 'kube-root-ca.crt', label)],
    ],
    moves: [
      () => patch('configmaps', 'kube-root-ca.crt', foreignCa()),
      () =>
        patch('secrets', draw.target(), { data: { [draw.one('token', 'namespace', 'ca.crt')]: draw.one('', null) } }),
      () => remove('serviceaccounts', draw.target()),
    ],
  };
};

/** Objects outside namespaces that a controller completes. */
export const clusterObjects: Family = (draw) => {
  const name = draw.scoped('one');
  const labels = { part: draw.namespace };
  const rules = (): Body => [{ apiGroups: [''], resources: [draw.one('pods', 'services')], verbs: ['get'] }];
  const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const request = {
    signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
    usages: ['digital signature', 'client auth'],
    request: btoa(certificateRequest(keys, { commonName: 'system:node:a', organizations: ['system:nodes'] })),
  };
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['limitranges'] }];
  const policy = { matchConstraints: { resourceRules }, validations: [{ expression: 'has(object.spec)' }] };
  const objects = [
    create('clusterroles', name, { aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] } }),
    create('clusterroles', draw.scoped('part'), { metadata: { labels }, rules: rules() }),
    create('certificatesigningrequests', name, { spec: request }),
    create('validatingadmissionpolicies', name, { spec: policy }),
    create('servicecidrs', name, { spec: { cidrs: [`2001:db8:${draw.between(1, 9999)}::/112`] } }),
    create('volumeattributesclasses', name, { driverName: draw.namespace, parameters: { speed: 'high' } }),
  ];
  return {
    setup: [objects],
    moves: [
      () => patch('clusterroles', draw.scoped('part'), { rules: rules() }),
      () => remove('volumeattributesclasses', name),
    ],
  };
};

/** A ReplicationController with a quota, a budget, and an autoscaler that has limits but no metrics. */
export const autoscaled: Family = (draw) => {
  const scaleTargetRef = { apiVersion: 'v1', kind: 'ReplicationController', name: 'web' };
  return {
    setup: [
      [...createNodes(draw), createBudget(draw), create('resourcequotas', 'quota', { spec: { hard: { pods: '50' } } })],
      [create('replicationcontrollers', 'web', { spec: { template: drawPod(draw) } })],
      [create('horizontalpodautoscalers', 'web', { spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 3 } })],
    ],
    moves: podMoves(draw),
  };
};

/** A Pod whose volume claim is created from a template. */
export const ephemeralVolumes: Family = (draw) => {
  const volumes = [{ name: 'disk', ephemeral: { volumeClaimTemplate: { spec: drawClaim(draw) } } }];
  return {
    setup: [[...createNodes(draw), ...createStorage(draw)], [create('pods', 'user', drawPod(draw, { volumes }))]],
    moves: [() => remove('persistentvolumeclaims', draw.target()), behave(draw, 'unready')],
  };
};

/** A Pod with a device, from a claim of its own or from a template. */
export const devices: Family = (draw) => {
  const driver = `${draw.namespace}.example.com`;
  const slices = ['node0', 'node1'].map((node) => {
    const nodeName = draw.scoped(node);
    const pool = { name: node, generation: 1, resourceSliceCount: 1 };
    return create('resourceslices', nodeName, { spec: { driver, nodeName, pool, devices: [{ name: 'gpu' }] } });
  });
  const deviceClassName = draw.scoped('class');
  const spec = { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName } }] } };
  const sources = [
    create('deviceclasses', deviceClassName, { spec: {} }),
    create('resourceclaims', 'gpu', { spec }),
    create('resourceclaimtemplates', 'gpu', { spec: { spec } }),
  ];
  const resourceClaims = [{ name: 'gpu', [draw.one('resourceClaimName', 'resourceClaimTemplateName')]: 'gpu' }];
  return {
    setup: [[...createNodes(draw), ...slices, ...sources], [create('pods', 'user', drawPod(draw, { resourceClaims }))]],
    moves: [...podMoves(draw), () => remove('resourceclaims', draw.target())],
  };
};

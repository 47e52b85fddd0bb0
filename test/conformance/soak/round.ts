import assert from 'node:assert/strict';
import type { Answer } from '../../apiserver/kit/server.ts';
import { eventually } from '../../kit/wait.ts';

/** Sends one request as the administrator. */
export type Send = (method: string, path: string, body?: unknown) => Promise<Answer>;

/** Every name that a round creates starts with this. */
export const PREFIX = 'soaked-';
/** Whatever keeps a part of a URL keeps this too. */
const PADDING = `padding=${'x'.repeat(200_000)}`;
const WAIT = { timeoutMs: 120_000, everyMs: 300 };

/** Creates objects with new names, uses them, and deletes them, so that the cluster ends with the same contents. */
export async function playRound(send: Send, round: number): Promise<void> {
  const name = `${PREFIX}${round}`;
  const call: Send = async (method, path, body) => {
    const answer = await send(method, path, body);
    assert.ok(answer.code < 300, `${method} ${path.slice(0, 200)}: ${JSON.stringify(answer.body)}`);
    return answer;
  };
  const until = (path: string, isDone: (answer: Answer) => boolean): Promise<true> =>
    eventually(path, async () => isDone(await send('GET', path)), WAIT);
  const inside = (api: string, plural: string): string => `/${api}/namespaces/${name}/${plural}`;
  const group = `${name}.example.com`;
  const created: string[] = [];
  for (const [path, object] of clusterObjects(name, group)) {
    const { body } = await call('POST', path, { metadata: { name, labels: { [name]: '' } }, ...object });
    created.unshift(`${path}/${body.metadata.name}`);
  }
  for (const [api, plural, object] of tenantObjects(name))
    await call('POST', inside(api, plural), { metadata: { name }, ...object });

  await until(`${inside('apis/apps/v1', 'deployments')}/${name}`, ({ body }) => body.status.readyReplicas === 1);
  const { body } = await call('POST', `${inside('api/v1', 'serviceaccounts')}/${name}/token`, { spec: {} });
  await call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token: body.status.token } });
  await call('GET', `${inside('api/v1', 'pods')}?labelSelector=app%3D${name}&${PADDING}`);
  const samples = inside(`apis/${group}/v1`, 'samples');
  await until(samples, ({ code }) => code === 200);
  await call('POST', `${samples}?${PADDING}`, {
    apiVersion: `${group}/v1`,
    kind: 'Sample',
    metadata: { name },
    owner: name,
  });
  await call('GET', `/openapi/v3/apis/${group}/v1`);

  for (const path of created) await call('DELETE', path);
  for (const path of created) await until(path, ({ code }) => code === 404);
}

/** The webhook and the FlowSchema match requests of their round, so that they get rows in the metrics. */
function clusterObjects(name: string, group: string): readonly (readonly [path: string, object: object])[] {
  const owner = { type: 'string', pattern: `^${name}$`, 'x-kubernetes-validations': [{ rule: `self == '${name}'` }] };
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: 'object', properties: { owner } } },
  };
  const definition = { group, scope: 'Namespaced', names: { plural: 'samples', kind: 'Sample' }, versions: [version] };
  const webhook = {
    name: group,
    clientConfig: { service: { namespace: name, name: 'absent' } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }],
    namespaceSelector: { matchLabels: { [name]: '' } },
    failurePolicy: 'Ignore',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  const rule = {
    subjects: [{ kind: 'Group', group: { name: 'system:authenticated' } }],
    resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: [name] }],
  };
  const flows = '/apis/flowcontrol.apiserver.k8s.io/v1';
  return [
    ['/api/v1/namespaces', {}],
    ['/api/v1/nodes', { spec: { unschedulable: true } }],
    [
      '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
      { metadata: { name: `samples.${group}` }, spec: definition },
    ],
    ['/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', { webhooks: [webhook] }],
    [
      `${flows}/prioritylevelconfigurations`,
      { spec: { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } } },
    ],
    [`${flows}/flowschemas`, { spec: { matchingPrecedence: 2, priorityLevelConfiguration: { name }, rules: [rule] } }],
  ];
}

function tenantObjects(name: string): readonly (readonly [api: string, plural: string, object: object])[] {
  const labels = { app: name };
  const selector = { matchLabels: labels };
  const containers = [{ name: 'main', image: name }];
  const job = { activeDeadlineSeconds: 1e8, template: { spec: { restartPolicy: 'Never', containers } } };
  const subjects = [{ kind: 'ServiceAccount', namespace: name, name }];
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name };
  return [
    ['api/v1', 'serviceaccounts', {}],
    ['api/v1', 'services', { spec: { selector: labels, ports: [{ port: 80 }] } }],
    ['api/v1', 'resourcequotas', { spec: { hard: { configmaps: '5' } } }],
    [
      'api/v1',
      'persistentvolumeclaims',
      { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } },
    ],
    ['apis/rbac.authorization.k8s.io/v1', 'rolebindings', { roleRef: { kind: 'ClusterRole', name: 'view' }, subjects }],
    ['apis/apps/v1', 'deployments', { spec: { selector, template: { metadata: { labels }, spec: { containers } } } }],
    ['apis/policy/v1', 'poddisruptionbudgets', { spec: { maxUnavailable: 1, selector } }],
    ['apis/autoscaling/v2', 'horizontalpodautoscalers', { spec: { scaleTargetRef, maxReplicas: 2 } }],
    ['apis/batch/v1', 'jobs', { spec: job }],
    ['apis/batch/v1', 'cronjobs', { spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: job } } }],
    ['api/v1', 'secrets', { stringData: { name } }],
  ];
}

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { after, before, it } from 'node:test';
import { createCa } from '../../../pki/certificate.ts';
import { certificateRequest } from '../kit/certificate-request.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';
import { sendJson, startWebhook } from '../kit/webhook.ts';

/** Small conventions of kube-apiserver on which clients, webhooks and dashboards rely. */

const MAPS = '/api/v1/namespaces/default/configmaps';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const kv = new MemoryKv();
let api: WholeServer;
before(async () => {
  api = await startWholeServer({ kv });
});
after(() => api.close());

/** Returns after the server's cache has the object. */
async function create(path: string, object: object): Promise<void> {
  const { code, body } = await api.send('POST', path, object);
  assert.equal(code, 201, body.message);
  await api.send('GET', path);
}

for (const [path, headers, expected] of [
  ['/api/', { accept: 'application/yaml' }, /^kind: APIVersions$/m],
  ['/apis/apps/v1', { accept: 'text/css' }, /only the following media types/],
  [MAPS, { accept: 'application/json;g=meta.k8s.io;v=v1' }, /only the following media types/],
  [`${MAPS}?watch=1`, { accept: 'application/yaml' }, /accepted: application\/json;stream=watch/],
  [`${MAPS}?watch=1`, { accept: 'text/css' }, /accepted: application\/json, /],
  [`${MAPS}?continue=x&resourceVersion=5`, {}, /continue key is not valid/],
  [MAPS, { 'impersonate-uid': '7' }, /UID:"7", Groups:\[\]string\(nil\), .* without impersonating a user name/],
] as const)
  it(`answers ${path} with ${JSON.stringify(headers)}`, async () => {
    const { body } = await api.send('GET', path, undefined, headers);
    assert.match(body.message ?? body, expected);
  });

it('reads "/v1" as the core version, and reports the faults of a JSON patch in order', async () => {
  await create(MAPS, { apiVersion: '/v1', kind: 'ConfigMap', metadata: { name: 'a' } });
  const add = '"op":"add","path":"/data","value":{}';
  const { warnings } = await api.send('PATCH', `${MAPS}/a`, `[{${add},"x":1},{${add},"op":"add"}]`, {
    'content-type': 'application/json-patch+json',
  });
  assert.deepEqual(warnings, ['json patch unknown field "[0].x"', 'json patch duplicate field "[1].op"']);
});

it('orders discovery by the priorities of APIServices', async () => {
  const service = { namespace: 'default', name: 'absent' };
  for (const [group, version, groupPriorityMinimum, versionPriority] of [
    ['a.io', 'v1', 1, 1],
    ['z.io', 'v1', 1, 1],
    ['z.io', 'v1beta1', 20_000, 2],
  ]) {
    const spec = { group, version, groupPriorityMinimum, versionPriority, service };
    await create('/apis/apiregistration.k8s.io/v1/apiservices', { metadata: { name: `${version}.${group}` }, spec });
  }
  const { groups } = (await api.send('GET', '/apis')).body;
  assert.deepEqual(
    [0, 1, 2, -1].map((i) => groups.at(i).preferredVersion.groupVersion),
    ['apiregistration.k8s.io/v1', 'z.io/v1beta1', 'apps/v1', 'a.io/v1'],
  );
});

it("gives a webhook the request's time, and no name for a collection", async (t) => {
  const hook = await startWebhook(({ body }, response) => {
    const { request, ...review } = JSON.parse(body);
    if (request.name === undefined) sendJson(response, { ...review, response: { uid: request.uid, allowed: true } });
  });
  t.after(() => hook.close());
  const webhook = {
    name: 'a.b.io',
    clientConfig: { url: hook.url, caBundle: btoa(hook.caPem) },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['DELETE'] }],
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    failurePolicy: 'Ignore',
    timeoutSeconds: 30,
  };
  await create('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    metadata: { name: 'a' },
    webhooks: [webhook],
  });
  const secrets = '/api/v1/namespaces/default/secrets';
  await create(secrets, { metadata: { name: 'a' } });
  assert.equal((await api.send('DELETE', `${secrets}/a?timeout=1s`)).code, 504);
  assert.equal((await api.send('DELETE', `${secrets}?timeout=19s`)).body.items.length, 1);
  assert.match(hook.received.at(-1)?.url ?? '', /timeout=1?\ds/);
});

it('counts decisions on Pods, permissions and the lifetimes of certificates', async () => {
  const labels = {
    'pod-security.kubernetes.io/enforce': 'restricted',
    'pod-security.kubernetes.io/enforce-version': 'v1.99',
  };
  await create('/api/v1/namespaces', { metadata: { name: 'strict', labels } });
  await api.send('POST', '/api/v1/namespaces/strict/pods', {
    metadata: { name: 'a' },
    spec: { containers: [{ name: 'a', image: 'a' }] },
  });
  await api.send('GET', '/version', undefined, { 'impersonate-user': 'someone' });
  const requests = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
  const request = btoa(certificateRequest(generateKeyPairSync('ec', { namedCurve: 'P-256' }), { commonName: 'a' }));
  await create(requests, {
    metadata: { name: 'a' },
    spec: { request, signerName: 'a.io/b', usages: ['client auth'], expirationSeconds: 600 },
  });
  await api.send(
    'PATCH',
    `${requests}/a/status`,
    { status: { certificate: btoa(createCa('a', Date.now()).certificatePem) } },
    MERGE,
  );
  const { body } = await api.send('GET', '/metrics');
  assert.match(body, /^pod_security_evaluations_total\{decision="deny",mode="enforce",.*"future".* 1$/m);
  assert.match(body, /^apiserver_authorization_decisions_total\{decision="allowed",name="rbac",type="RBAC"\}/m);
  assert.match(body, /csr_requested_duration_total\{signerName="other"\} 1/);
  assert.doesNotMatch(body, /csr_honored_duration_total\{/);
});

it('does not reopen public information after an administrator has closed discovery', async (t) => {
  const bindings = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings';
  const annotations = { 'rbac.authorization.kubernetes.io/autoupdate': 'false' };
  const { body } = await api.send('PATCH', `${bindings}/system:discovery`, { metadata: { annotations } }, MERGE);
  await api.send('DELETE', `${bindings}/system:public-info-viewer`);
  const next = await startWholeServer({ kv });
  t.after(() => next.close());
  assert.deepEqual((await next.send('GET', `${bindings}/system:public-info-viewer`)).body.subjects, body.subjects);
});

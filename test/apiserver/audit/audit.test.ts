import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type AuditEvent, encodeEvent, legacyLine } from '../../../apiserver/audit/event.ts';
import { auditRules } from '../../../apiserver/audit/rules.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const POLICY = `
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
  - { level: None, nonResourceURLs: [/version] }
  - { level: Metadata, resources: [{ group: '', resources: [secrets] }] }
  - { level: Request, namespaces: [asked] }
  - { level: RequestResponse, omitManagedFields: true }
`;
const MAPS = '/api/v1/namespaces/default/configmaps';

describe('the audit log', { timeout: 60_000 }, () => {
  const events: AuditEvent[] = [];
  let isFull = false;
  let server: WholeServer;
  before(async () => {
    const record = async (some: readonly AuditEvent[]): Promise<boolean> => {
      events.push(...some);
      return !isFull;
    };
    server = await startWholeServer({
      audit: { rules: auditRules(POLICY), openSink: () => ({ record, close: async () => undefined }) },
    });
  });
  after(() => server.close());

  /** The events of one request, as they are written. */
  async function recorded(method: string, path: string, body?: unknown, headers: Record<string, string> = {}) {
    const auditId = `test-${events.length}`;
    const { code } = await server.send(method, path, body, { 'audit-id': auditId, ...headers });
    const own = events.filter((event) => event.auditId === auditId);
    return { code, events: own.map((event) => JSON.parse(encodeEvent(event, { isTyped: true }).toString())) };
  }

  it('has two events for a request, with bodies if the policy requires them', async () => {
    const { code, events: found } = await recorded('POST', MAPS, { metadata: { name: 'a' }, data: { a: '1' } });
    assert.equal(code, 201);
    assert.deepEqual(
      found.map(({ stage }) => stage),
      ['RequestReceived', 'ResponseComplete'],
    );
    const [first, last] = found;
    assert.equal(first.stageTimestamp, first.requestReceivedTimestamp);
    assert.match(last.stageTimestamp, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
    assert.deepEqual(first.objectRef, { resource: 'configmaps', namespace: 'default', apiVersion: 'v1' });
    assert.deepEqual(last.objectRef, { resource: 'configmaps', namespace: 'default', name: 'a', apiVersion: 'v1' });
    const { extra, ...user } = last.user;
    assert.deepEqual(user, { username: 'admin', groups: ['system:masters', 'system:authenticated'] });
    assert.match(extra['authentication.kubernetes.io/credential-id'][0], /^X509SHA256=[0-9a-f]{64}$/);
    assert.deepEqual(last.sourceIPs, ['127.0.0.1']);
    assert.deepEqual(last.requestObject, {
      kind: 'ConfigMap',
      apiVersion: 'v1',
      metadata: { name: 'a' },
      data: { a: '1' },
    });
    assert.equal(last.responseObject.data.a, '1');
    assert.equal(last.responseObject.metadata.managedFields, undefined);
    assert.deepEqual(last.responseStatus, { metadata: {}, code: 201 });
    assert.deepEqual(last.annotations, { 'authorization.k8s.io/decision': 'allow', 'authorization.k8s.io/reason': '' });
  });

  it('never shows a Secret that is recorded by its metadata', async () => {
    const path = '/api/v1/namespaces/default/secrets';
    const word = 'aGlkZGVu';
    const found = [
      await recorded('POST', path, { metadata: { name: 's' }, data: { word } }),
      await recorded('GET', path),
      await recorded('PATCH', `${path}/s`, { data: { word } }, { 'content-type': 'application/merge-patch+json' }),
      await recorded('DELETE', `${path}/s`),
    ].flatMap((one) => one.events);
    assert.equal(found.length, 8);
    assert.doesNotMatch(JSON.stringify(found), new RegExp(word));
    assert.equal(found.at(-1).responseStatus.status, 'Success');
  });

  it('records lists and protobuf as JSON', async () => {
    const accept = 'application/vnd.kubernetes.protobuf';
    const { events: found } = await recorded('GET', MAPS, undefined, { accept });
    assert.equal(found[1].responseObject.kind, 'ConfigMapList');
    assert.equal(found[1].responseObject.items[0].metadata.name, 'a');
    const { events: one } = await recorded('GET', `${MAPS}/a`, undefined, { accept });
    assert.equal(one[1].responseObject.data.a, '1');
  });

  it('has the patch as it was sent, and an apply as JSON', async () => {
    const patch = [{ op: 'add', path: '/data/b', value: '2' }];
    const type = 'application/json-patch+json';
    const { events: found } = await recorded('PATCH', `${MAPS}/a`, patch, { 'content-type': type });
    assert.deepEqual(found[1].requestObject, patch);
    const applied = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\n';
    const apply = { 'content-type': 'application/apply-patch+yaml' };
    const { events: others } = await recorded('PATCH', `${MAPS}/b?fieldManager=me`, applied, apply);
    assert.deepEqual(others[1].requestObject, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'b' } });
  });

  it('has three events of a watch', async () => {
    const { events: found } = await recorded('GET', '/api/v1/namespaces/empty/configmaps?watch=true&timeoutSeconds=1');
    assert.deepEqual(
      found.map(({ stage }) => stage),
      ['RequestReceived', 'ResponseStarted', 'ResponseComplete'],
    );
  });

  it('records rejected and impersonated users', async () => {
    const { code, events: found } = await recorded('GET', MAPS, undefined, {
      'impersonate-user': 'bob',
      'x-forwarded-for': '10.0.0.1, nonsense',
      'x-real-ip': '10.0.0.2',
    });
    assert.equal(code, 403);
    assert.deepEqual(found[1].impersonatedUser, { username: 'bob', groups: ['system:authenticated'] });
    assert.equal(found[1].user.username, 'admin');
    assert.equal(found[1].annotations['authorization.k8s.io/decision'], 'forbid');
    assert.equal(found[1].responseStatus.reason, 'Forbidden');
    assert.deepEqual(found[1].sourceIPs, ['10.0.0.1', '10.0.0.2', '127.0.0.1']);
  });

  it('has one event for an unauthenticated request', async () => {
    const before = events.length;
    const response = await fetchWithoutCertificate(`${server.url}${MAPS}`, server.tls.ca);
    assert.equal(response, 401);
    const found = events.slice(before).map((event) => JSON.parse(encodeEvent(event, { isTyped: true }).toString()));
    assert.deepEqual(
      found.map(({ stage, user, responseStatus }) => [stage, user, responseStatus.reason]),
      [['ResponseStarted', {}, 'Unauthorized']],
    );
  });

  it('omits everything that the policy excludes', async () => {
    assert.deepEqual((await recorded('GET', '/version')).events, []);
  });

  it('has the annotations from admission', async () => {
    const labels = {
      'pod-security.kubernetes.io/audit': 'restricted',
      'pod-security.kubernetes.io/enforce': 'baseline',
    };
    await server.send('POST', '/api/v1/namespaces', { metadata: { name: 'held', labels } });
    const pod = { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } };
    const { events: found } = await recorded('POST', '/api/v1/namespaces/held/pods', pod);
    const { annotations } = found[1];
    assert.equal(annotations['pod-security.kubernetes.io/enforce-policy'], 'baseline:latest');
    assert.match(annotations['pod-security.kubernetes.io/audit-violations'], /^would violate PodSecurity "restricted:/);

    const group = '/apis/admissionregistration.k8s.io/v1';
    const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];
    await server.send('POST', `${group}/validatingadmissionpolicies`, {
      metadata: { name: 'naming' },
      spec: {
        matchConstraints: { resourceRules },
        validations: [
          { expression: 'false', message: 'no' },
          { expression: 'false', message: 'never' },
        ],
        auditAnnotations: [{ key: 'name', valueExpression: "'it is ' + object.metadata.name" }],
      },
    });
    await server.send('POST', `${group}/validatingadmissionpolicybindings`, {
      metadata: { name: 'everywhere' },
      spec: { policyName: 'naming', validationActions: ['Audit'] },
    });
    let noted: Record<string, string> = {};
    for (let tries = 0; noted['naming/name'] === undefined && tries < 50; tries++) {
      const { events: some } = await recorded('POST', `${MAPS}?dryRun=All`, { metadata: { name: 'x' } });
      noted = some[1].annotations;
    }
    assert.equal(noted['naming/name'], 'it is x');
    assert.deepEqual(JSON.parse(noted['validation.policy.admission.k8s.io/validation_failure'] ?? ''), [
      { message: 'no', policy: 'naming', binding: 'everywhere', expressionIndex: 0, validationActions: ['Audit'] },
      { message: 'never', policy: 'naming', binding: 'everywhere', expressionIndex: 1, validationActions: ['Audit'] },
    ]);
  });

  it('rejects a request that it cannot record, if the sink requires that', async () => {
    isFull = true;
    try {
      const { code, events: found } = await recorded('POST', MAPS, { metadata: { name: 'unseen' } });
      assert.equal(code, 500);
      assert.equal(found[1].responseStatus.message, 'Internal error occurred: failed to store audit event');
    } finally {
      isFull = false;
    }
    assert.equal((await server.send('GET', `${MAPS}/unseen`)).code, 404);
    const metrics = String((await server.send('GET', '/metrics')).body);
    assert.match(metrics, /apiserver_audit_requests_rejected_total 1/);
    assert.match(metrics, /apiserver_audit_level_total\{level="RequestResponse"\} \d+/);
  });

  it('has a human-readable line format', () => {
    const event = events.find(({ impersonatedUser }) => impersonatedUser !== undefined);
    assert.match(
      legacyLine(event as AuditEvent),
      /^\S+Z AUDIT: id="test-\d+" stage="ResponseComplete" ip="10.0.0.1" method="list" user="admin" groups="\\"system:masters\\",\\"system:authenticated\\"" as="bob" asgroups="\\"system:authenticated\\"" user-agent="" namespace="default" uri="\/api\/v1\/namespaces\/default\/configmaps" response="403"$/,
    );
  });
});

async function fetchWithoutCertificate(url: string, ca: string): Promise<number | undefined> {
  const { get } = await import('node:https');
  return new Promise((resolve, reject) => {
    get(url, { ca, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode);
    }).on('error', reject);
  });
}

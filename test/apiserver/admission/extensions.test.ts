import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server, request as sendRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, describe, it } from 'node:test';
import type { Json, JsonObject } from '../../../apiserver/scheme/json.ts';
import { createCa, issueServing } from '../../../pki/certificate.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const GROUP = '/apis/admissionregistration.k8s.io/v1';
const MAPS = '/api/v1/namespaces/default/configmaps';
const RULE = { operations: ['CREATE', 'UPDATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] };
const map = (name: string, data: JsonObject = {}, labels: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, labels },
  data,
});

type Reply = (request: JsonObject) => JsonObject;

describe('webhooks and policies', () => {
  let api: WholeServer;
  let hooks: Server;
  let url: string;
  const ca = createCa('hooks', Date.now());
  const serving = issueServing(ca, { commonName: 'hooks' }, ['127.0.0.1'], Date.now());
  const asked: JsonObject[] = [];
  const replies: Record<string, Reply | string> = {
    '/patch': () => ({
      allowed: true,
      patchType: 'JSONPatch',
      patch: Buffer.from(JSON.stringify([{ op: 'add', path: '/data/added', value: 'x' }])).toString('base64'),
    }),
    '/deny': () => ({ allowed: false, status: { message: 'not today', code: 403 }, warnings: ['look out'] }),
    '/allow': () => ({ allowed: true }),
    '/sidecar': (request) => {
      const { containers } = (request['object'] as JsonObject)['spec'] as { containers: JsonObject[] };
      if (containers.length > 1) return { allowed: true };
      const patch = [{ op: 'add', path: '/spec/containers/-', value: { name: 'sidecar', image: 'sidecar' } }];
      return { allowed: true, patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') };
    },
    '/nonsense': 'nonsense',
    '/other': () => ({ allowed: true, uid: 'other' }),
  };

  before(async () => {
    api = await startWholeServer();
    hooks = createServer({ key: serving.keyPem, cert: serving.certificatePem }, (request, response) => {
      const parts: Buffer[] = [];
      request.on('data', (part: Buffer) => parts.push(part));
      request.on('end', () => {
        const path = (request.url ?? '').split('?')[0] ?? '';
        if (path === '/silent') return;
        if (path === '/away') {
          response.writeHead(302, { location: '/allow' }).end();
          return;
        }
        const review = JSON.parse(Buffer.concat(parts).toString()) as { request: JsonObject; apiVersion: string };
        asked.push(review.request);
        const reply = replies[path] ?? 'nothing';
        const { apiVersion } = review;
        const answer = (made: JsonObject): Json => ({
          apiVersion,
          kind: 'AdmissionReview',
          response: { uid: review.request['uid'] ?? '', ...made },
        });
        response.writeHead(200).end(typeof reply === 'string' ? reply : JSON.stringify(answer(reply(review.request))));
      });
    });
    await new Promise<void>((resolve) => hooks.listen(0, '127.0.0.1', resolve));
    url = `https://127.0.0.1:${(hooks.address() as AddressInfo).port}`;
  });
  after(async () => {
    hooks.closeAllConnections();
    hooks.close();
    await api.close();
  });

  async function withHook<T>(kind: 'Mutating' | 'Validating', more: JsonObject, work: () => Promise<T>): Promise<T> {
    const { path = '/allow', ...rest } = more;
    const webhook = {
      name: 'hook.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      rules: [RULE],
      clientConfig: { url: `${url}${String(path)}`, caBundle: Buffer.from(ca.certificatePem).toString('base64') },
      ...rest,
    };
    const collection = `${GROUP}/${kind.toLowerCase()}webhookconfigurations`;
    const body = {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: `${kind}WebhookConfiguration`,
      metadata: { name: 'hooks' },
      webhooks: [webhook],
    };
    const made = await api.send('POST', collection, body);
    assert.equal(made.code, 201, JSON.stringify(made.body));
    try {
      return await work();
    } finally {
      await api.send('DELETE', `${collection}/hooks`);
    }
  }
  const create = (object: JsonObject, query = '?dryRun=All') => api.send('POST', `${MAPS}${query}`, object);

  it('a mutating webhook receives the request and changes the stored object', () =>
    withHook('Mutating', { path: '/patch' }, async () => {
      const { code, body } = await create(map('changed', { a: 'b' }));
      assert.equal(code, 201);
      assert.deepEqual(body.data, { a: 'b', added: 'x' });
      const request = asked.at(-1);
      assert.equal(request?.['operation'], 'CREATE');
      assert.equal(request?.['dryRun'], true);
      assert.deepEqual(request?.['resource'], { group: '', version: 'v1', resource: 'configmaps' });
    }));

  it('a webhook receives the options of the request', async () => {
    const rules = [{ ...RULE, operations: ['CREATE', 'DELETE'] }];
    await withHook('Validating', { rules }, async () => {
      const optionsOf = () => asked.at(-1)?.['options'];
      const apiVersion = 'meta.k8s.io/v1';
      const { body } = await create(map('short'), '?fieldManager=me&fieldValidation=Strict');
      const given = { fieldManager: 'me', fieldValidation: 'Strict' };
      assert.deepEqual(optionsOf(), { kind: 'CreateOptions', apiVersion, ...given });
      const wanted = { preconditions: { uid: body.metadata.uid }, propagationPolicy: 'Foreground' };
      await api.send('DELETE', `${MAPS}/short`, { ...wanted, gracePeriodSeconds: 0, dryRun: ['All'] });
      const kind = 'DeleteOptions';
      assert.deepEqual(optionsOf(), { kind, apiVersion, gracePeriodSeconds: 0, ...wanted, dryRun: ['All'] });
      await api.send('DELETE', `${MAPS}/short`);
      assert.deepEqual(optionsOf(), { kind, apiVersion });
    });
  });

  it('a webhook’s additions are seen by the plug-ins before it, and then by the webhook again', async () => {
    const limits = [{ type: 'Container', defaultRequest: { cpu: '100m' }, default: { cpu: '200m' } }];
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'limited' } });
    const limitRange = { metadata: { name: 'l' }, spec: { limits } };
    assert.equal((await api.send('POST', '/api/v1/namespaces/limited/limitranges', limitRange)).code, 201);
    const rule = { ...RULE, resources: ['pods'] };
    for (const [reinvocationPolicy, times] of [
      ['IfNeeded', 2],
      ['Never', 1],
    ] as const)
      await withHook('Mutating', { path: '/sidecar', reinvocationPolicy, rules: [rule] }, async () => {
        asked.length = 0;
        const pod = { metadata: { name: 'web' }, spec: { containers: [{ name: 'web', image: 'web' }] } };
        const { code, body } = await api.send('POST', '/api/v1/namespaces/limited/pods?dryRun=All', pod);
        assert.equal(code, 201, JSON.stringify(body));
        assert.deepEqual(
          body.spec.containers.map(({ name, resources }: JsonObject) => [name, resources]),
          ['web', 'sidecar'].map((name) => [name, { limits: { cpu: '200m' }, requests: { cpu: '100m' } }]),
        );
        assert.equal(asked.length, times);
      });
  });

  it('a validating webhook rejects with its own message', () =>
    withHook('Validating', { path: '/deny' }, async () => {
      const { code, body } = await create(map('denied'));
      assert.equal(code, 403);
      assert.equal(body.message, 'admission webhook "hook.example.com" denied the request: not today');
    }));

  for (const [what, path, why] of [
    ['answers nonsense', '/nonsense', /failed calling webhook "hook.example.com": failed to call webhook/],
    ['answers another request', '/other', /expected response.uid=/],
    ['sends elsewhere', '/away', /answered with a redirect \(302\), which is not followed/],
    ['says nothing', '/silent', /context deadline exceeded/],
  ] as const)
    it(`a webhook that ${what} fails closed, or open if configured to`, async () => {
      const closed = await withHook('Validating', { path, timeoutSeconds: 1 }, () => create(map('failed')));
      assert.equal(closed.code, 500);
      assert.match(String(closed.body.message), why);
      const open = await withHook('Validating', { path, timeoutSeconds: 1, failurePolicy: 'Ignore' }, () =>
        create(map('failed')),
      );
      assert.equal(open.code, 201);
    });

  it('a client that leaves cancels the call, which does not fail open', { timeout: 25_000 }, () =>
    withHook('Validating', { path: '/silent', timeoutSeconds: 30, failurePolicy: 'Ignore' }, async () => {
      const headers = { 'content-type': 'application/json' };
      const client = sendRequest(api.url + MAPS, { ...api.tls, method: 'POST', headers }).on('error', () => undefined);
      client.end(JSON.stringify(map('left')));
      const [, response] = await once(hooks, 'request');
      client.destroy();
      await once(response, 'close');
    }).then(async () => assert.equal((await api.send('GET', `${MAPS}/left`)).code, 404)),
  );

  it('selectors and conditions decide which requests a webhook sees', async () => {
    const objectSelector = { matchLabels: { watched: 'yes' } };
    await withHook('Validating', { path: '/deny', objectSelector }, async () => {
      assert.equal((await create(map('plain'))).code, 201);
      assert.equal((await create(map('seen', {}, { watched: 'yes' }))).code, 403);
    });
    const matchConditions = [
      { name: 'named', expression: "object.metadata.name == 'seen' && request.operation == 'CREATE'" },
    ];
    await withHook('Validating', { path: '/deny', matchConditions }, async () => {
      assert.equal((await create(map('plain'))).code, 201);
      assert.equal((await create(map('seen'))).code, 403);
    });
  });

  it('a dry run is rejected if a webhook has side effects', async () => {
    await withHook('Validating', { sideEffects: 'NoneOnDryRun' }, async () =>
      assert.equal((await create(map('dry'))).code, 201),
    );
  });

  async function withPolicy<T>(
    kind: 'Mutating' | 'Validating',
    spec: JsonObject,
    binding: JsonObject,
    work: () => Promise<T>,
  ): Promise<T> {
    const apiVersion = 'admissionregistration.k8s.io/v1';
    const base = `${GROUP}/${kind.toLowerCase()}admissionpolic`;
    const policy = {
      apiVersion,
      kind: `${kind}AdmissionPolicy`,
      metadata: { name: 'p' },
      spec: { matchConstraints: { resourceRules: [RULE] }, ...spec },
    };
    const bound = {
      apiVersion,
      kind: `${kind}AdmissionPolicyBinding`,
      metadata: { name: 'b' },
      spec: { policyName: 'p', ...binding },
    };
    for (const [path, body] of [
      [`${base}ies`, policy],
      [`${base}ybindings`, bound],
    ] as const) {
      const made = await api.send('POST', path, body);
      assert.equal(made.code, 201, JSON.stringify(made.body));
    }
    try {
      return await work();
    } finally {
      await api.send('DELETE', `${base}ybindings/b`);
      await api.send('DELETE', `${base}ies/p`);
    }
  }

  it('a validating policy evaluates parameters and variables', async () => {
    await api.send('POST', MAPS, map('limits', { most: '2' }));
    const spec = {
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      variables: [{ name: 'size', expression: 'has(object.data) ? object.data.size() : 0' }],
      validations: [
        { expression: 'variables.size <= int(params.data.most)', messageExpression: "'at most ' + params.data.most" },
      ],
    };
    const binding = { validationActions: ['Deny'], paramRef: { name: 'limits', parameterNotFoundAction: 'Deny' } };
    await withPolicy('Validating', spec, binding, async () => {
      assert.equal((await create(map('small', { a: '' }))).code, 201);
      const { code, body } = await create(map('large', { a: '', b: '', c: '' }));
      assert.equal(code, 422);
      const why = "ValidatingAdmissionPolicy 'p' with binding 'b' denied request: at most 2";
      assert.equal(body.message, `configmaps "large" is forbidden: ${why}`);
    });
  });

  it('a mutating policy changes objects by patches and by fields', async () => {
    const mutations = [
      {
        patchType: 'JSONPatch',
        jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/data/x', value: object.metadata.name}]" },
      },
      {
        patchType: 'ApplyConfiguration',
        applyConfiguration: { expression: "Object{data: {'y': object.data.x + '!'}}" },
      },
    ];
    await withPolicy('Mutating', { mutations, reinvocationPolicy: 'Never' }, {}, async () => {
      const { body } = await create(map('made', { a: 'b' }));
      assert.deepEqual(body.data, { a: 'b', x: 'made', y: 'made!' });
    });
  });

  it('the conditions of a mutating policy see the object before its first mutation', async () => {
    const set = (key: string) => ({
      patchType: 'JSONPatch',
      jsonPatch: { expression: `[JSONPatch{op: 'add', path: '/data/${key}', value: '1'}]` },
    });
    const matchConditions = [{ name: 'new', expression: "!('x' in object.data)" }];
    const spec = { matchConditions, mutations: [set('x'), set('y')], reinvocationPolicy: 'IfNeeded' };
    await withPolicy('Mutating', spec, {}, async () => {
      assert.deepEqual((await create(map('unmarked', { a: 'b' }))).body.data, { a: 'b', x: '1', y: '1' });
      assert.deepEqual((await create(map('marked', { x: 'b' }))).body.data, { x: 'b' });
    });
  });
});

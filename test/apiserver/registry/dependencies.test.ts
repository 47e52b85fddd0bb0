import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { REGISTRY_LIMITS } from '../../../apiserver/registry/limits.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { eventually } from '../../kit/wait.ts';
import { sendJson, startWebhook } from '../kit/webhook.ts';
import { twoServers } from './two-servers.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
const NETWORKING = '/apis/networking.k8s.io/v1';
const PRIORITIES = '/apis/scheduling.k8s.io/v1/priorityclasses';
const named = (name: string, fields: JsonObject = {}): JsonObject => ({ metadata: { name }, ...fields });
const podOf = (name: string, spec: JsonObject = {}): JsonObject =>
  named(name, { spec: { serviceAccountName: 'app', containers: [{ name: 'c', image: 'i' }], ...spec } });

describe('a write is valid when it is stored', { timeout: 60_000 }, () => {
  const { kv, link, a, b, namespace, beforeWriteOf } = twoServers({ admission: { enable: [], disable: [] } });

  /** Installs a CRD whose objects have the fields of `properties` in their spec and status. */
  async function install(plural: string) {
    const versionsOf = (properties: JsonObject): JsonObject[] => {
      const part = { type: 'object', properties };
      const schema = { openAPIV3Schema: { type: 'object', properties: { spec: part, status: part } } };
      return [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }];
    };
    const kind = plural.toUpperCase();
    const spec = { group: 'acme.io', scope: 'Namespaced', names: { plural, kind }, versions: versionsOf({}) };
    link.lag();
    await a.must('POST', CRDS, named(`${plural}.acme.io`, { spec }));
    const path = `/apis/acme.io/v1/namespaces/default/${plural}`;
    await eventually('the CRD is served', async () => (await a.send('GET', path)).code === 200);
    // A server looks for new CRDs before it responds that a path does not exist.
    assert.match((await b.send('GET', `${path}/absent`)).body.message, /"absent" not found/);
    const crd = `${CRDS}/${plural}.acme.io`;
    return {
      crd,
      path,
      objectOf: (name: string, own: JsonObject = {}) => named(name, { apiVersion: 'acme.io/v1', kind, spec: own }),
      /** Changes the schema, which `b` does not see until it asks. */
      async change(properties: JsonObject): Promise<void> {
        link.lag();
        await a.must('PATCH', crd, { spec: { versions: versionsOf(properties) } });
      },
    };
  }

  /** Registers a validating webhook for the creations of a resource. */
  async function webhookFor(t: TestContext, resource: string, allowed = true) {
    const hook = await startWebhook(({ body }, response) => {
      const answer = { uid: JSON.parse(body).request.uid, allowed };
      sendJson(response, { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: answer });
    });
    const path = `${ADMISSION}/validatingwebhookconfigurations`;
    const webhook = {
      name: 'hook.acme.io',
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      clientConfig: { url: hook.url, caBundle: Buffer.from(hook.caPem).toString('base64') },
      rules: [{ apiGroups: ['*'], apiVersions: ['*'], resources: [resource], operations: ['CREATE'] }],
    };
    await a.must('POST', path, named(resource, { webhooks: [webhook] }));
    t.after(() => a.send('DELETE', `${path}/${resource}`).then(hook.close));
    return { received: hook.received, webhook, path: `${path}/${resource}` };
  }

  /** Returns a namespace in which `b` has created a Pod, so that all its caches are filled. */
  async function namespaceForPods(): Promise<string> {
    const path = await namespace();
    await a.must('POST', `${path}/serviceaccounts`, named('app'));
    await b.must('POST', `${path}/pods`, podOf('first'));
    await Promise.all([b.must('GET', '/api/v1/namespaces'), b.must('GET', `${path}/serviceaccounts`)]);
    return path;
  }

  it('a server that lags loses no field that a CRD has gained', async () => {
    const { path, objectOf, change } = await install('fields');
    const properties: JsonObject = {};
    const steps: Record<string, (name: string) => Promise<unknown>> = {
      label: (name) => b.must('PATCH', `${path}/${name}`, { metadata: { labels: { a: 'b' } } }),
      status: (name) => b.must('PATCH', `${path}/${name}/status`, { status: {} }),
      finalized: (name) => b.must('DELETE', `${path}/${name}?propagationPolicy=Foreground`),
      read: async (name) => a.must('PUT', `${path}/${name}`, await b.must('GET', `${path}/${name}`)),
    };
    for (const [name, step] of Object.entries(steps)) {
      await change(Object.assign(properties, { [name]: { type: 'string' } }));
      await a.must('POST', path, objectOf(name, { [name]: 'kept' }));
      await step(name);
      assert.deepEqual((await a.must('GET', `${path}/${name}`)).spec, { [name]: 'kept' }, name);
    }
    const requests: Record<string, (spec: JsonObject) => Promise<{ spec: JsonObject }>> = {
      create: (spec) => b.must('POST', path, objectOf('create', spec)),
      strict: (spec) => b.must('POST', `${path}?fieldValidation=Strict`, objectOf('strict', spec)),
      dry: (spec) => b.must('POST', `${path}?dryRun=All`, objectOf('dry', spec)),
      // Without the field, this patch would change nothing.
      patch: (spec) => b.must('PATCH', `${path}/label`, { spec }),
    };
    for (const [name, request] of Object.entries(requests)) {
      await change(Object.assign(properties, { [name]: { type: 'string' } }));
      assert.equal((await request({ [name]: 'kept' })).spec[name], 'kept', name);
    }
  });

  it('and its watch cache prunes none', async () => {
    const { path, objectOf, change } = await install('watched');
    await b.must('GET', path);
    await change({ added: { type: 'string' } });
    await a.must('POST', path, objectOf('w', { added: 'kept' }));
    assert.deepEqual((await b.must('GET', path)).items[0].spec, { added: 'kept' });
  });

  it('nor does one that starts while the CRD changes', async () => {
    const { path, objectOf, change } = await install('listed');
    await change({ added: { type: 'string' } });
    await a.must('POST', path, objectOf('w', { added: 'kept' }));
    link.beforeRange = async ({ key }) => {
      if (key.includes('/listed/')) await b.must('GET', CRDS);
    };
    for (let i = 0; i < 2; i++) assert.deepEqual((await b.must('GET', path)).items[0].spec, { added: 'kept' });
  });

  it('and applies the new validation, without the warnings of the first attempt', async () => {
    const { path, objectOf, change } = await install('sizes');
    await change({ size: { type: 'integer', maximum: 1 } });
    const { code, warnings } = await b.send('POST', path, objectOf('large', { size: 2 }));
    assert.deepEqual([code, warnings], [422, []]);
  });

  it('no object enters a CRD or namespace that was deleted during its request', async () => {
    const { crd, path, objectOf } = await install('late');
    beforeWriteOf('/late/default/x', async () => {
      await a.must('DELETE', crd);
      await eventually('the CRD is gone', async () => (await a.send('GET', crd)).code === 404);
    });
    assert.equal((await b.send('POST', path, objectOf('x'))).code, 404);
    assert.equal(kv.value('/registry/acme.io/late/default/x'), undefined);

    const terminating = await namespace();
    beforeWriteOf('/x', () => a.must('DELETE', terminating));
    assert.match((await b.send('POST', `${terminating}/configmaps`, named('x'))).body.message, /being terminated/);
    // A kube-apiserver on the same store sets no marker.
    const removed = await namespace();
    beforeWriteOf('/x', async () => kv.delete1(removed.replace('/api/v1', '/registry')));
    assert.equal((await b.send('POST', `${removed}/configmaps`, named('x'))).code, 404);
  });

  it('status updates repeat no request, however often they happen', async (t) => {
    const { crd, path, objectOf } = await install('busy');
    const { received } = await webhookFor(t, 'busy');
    const { metadata } = await b.must('POST', path, objectOf('first'));
    const own = `/api/v1/namespaces/${metadata.namespace}`;
    received.length = 0;
    const update = async (attempt: number): Promise<void> => {
      const conditions = [{ type: 'Probed', status: 'True', reason: `Attempt${attempt}` }];
      const { status } = await a.must('GET', crd);
      await a.must('PATCH', `${crd}/status`, { status: { conditions: [...status.conditions, ...conditions] } });
      await a.must('PATCH', `${own}/status`, { status: { conditions } });
    };
    const seen = beforeWriteOf('/second', update, Number.POSITIVE_INFINITY);
    await b.must('POST', path, objectOf('second'));
    assert.deepEqual([received.length, seen.attempts], [1, 2]);
  });

  it('a Pod meets the rules that exist when it is stored', async () => {
    const limits = { spec: { limits: [{ type: 'Container', max: { cpu: '1' } }] } };
    const large = { containers: [{ name: 'c', image: 'i', resources: { limits: { cpu: '2' } } }] };
    const restricted = { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } };
    await a.must('POST', PRIORITIES, named('high', { value: 1 }));
    const cases: readonly (readonly [RegExp, JsonObject, (path: string) => Promise<unknown>])[] = [
      [/maximum cpu usage/, large, (path) => a.must('POST', `${path}/limitranges`, named('r', limits))],
      [/violates PodSecurity/, {}, (path) => a.must('PATCH', path, restricted)],
      [/serviceaccount "app" not found/, {}, (path) => a.must('DELETE', `${path}/serviceaccounts/app`)],
      [/no PriorityClass with name high/, { priorityClassName: 'high' }, () => a.must('DELETE', `${PRIORITIES}/high`)],
    ];
    for (const [message, spec, change] of cases) {
      const path = await namespaceForPods();
      beforeWriteOf('/late', () => {
        link.lag();
        return change(path);
      });
      assert.match((await b.send('POST', `${path}/pods`, podOf('late', spec))).body.message ?? 'stored', message);
    }
  });

  it('a new webhook applies at once, and a deleted one no longer', async (t) => {
    const path = await namespace();
    await b.must('POST', `${path}/secrets`, named('first'));
    link.lag();
    const hook = await webhookFor(t, 'secrets', false);
    assert.match((await b.send('POST', `${path}/secrets`, named('second'))).body.message, /denied the request/);
    link.lag();
    await a.must('DELETE', hook.path);
    await b.must('POST', `${path}/secrets`, named('second'));
  });

  it('so do a policy and its parameters, also to deletions and evictions', async (t) => {
    const path = await namespaceForPods();
    await a.must('POST', `${path}/configmaps`, named('gate', { data: { open: 'no' } }));
    const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['pods', 'pods/eviction'] };
    const policy = {
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      matchConstraints: { resourceRules: [rule] },
      validations: [{ expression: "params.data.open == 'yes'" }],
    };
    const paramRef = { name: 'gate', parameterNotFoundAction: 'Allow' };
    const bindings = `${ADMISSION}/validatingadmissionpolicybindings`;
    link.lag();
    await a.must('POST', `${ADMISSION}/validatingadmissionpolicies`, named('gate', { spec: policy }));
    await a.must(
      'POST',
      bindings,
      named('gate', { spec: { policyName: 'gate', paramRef, validationActions: ['Deny'] } }),
    );
    t.after(() => a.must('DELETE', `${bindings}/gate`));
    const eviction = named('first', { apiVersion: 'policy/v1', kind: 'Eviction' });
    assert.equal((await b.send('POST', `${path}/pods/first/eviction`, eviction)).code, 422);
    const setGate = (open: string) => {
      link.lag();
      return a.must('PATCH', `${path}/configmaps/gate`, { data: { open } });
    };
    await setGate('yes');
    await b.must('POST', `${path}/pods`, podOf('p'));
    await setGate('no');
    assert.equal((await b.send('DELETE', `${path}/pods/p`)).code, 422);
  });

  it('a Service gets no address that it has lost, and none of a deleted range', async () => {
    const services = `${await namespace()}/services`;
    const serviceOf = (name: string, clusterIP: string) => named(name, { spec: { clusterIP, ports: [{ port: 80 }] } });
    beforeWriteOf('/slow', async () => {
      await a.must('DELETE', `${NETWORKING}/ipaddresses/10.96.7.7`);
      await a.must('POST', services, serviceOf('fast', '10.96.7.7'));
    });
    assert.match((await b.send('POST', services, serviceOf('slow', '10.96.7.7'))).body.message, /already allocated/);
    link.lag();
    await a.must('POST', `${NETWORKING}/servicecidrs`, named('more', { spec: { cidrs: ['10.7.0.0/24'] } }));
    await b.must('POST', services, serviceOf('early', '10.7.0.1'));
    link.lag();
    await a.must('DELETE', `${NETWORKING}/servicecidrs/more`);
    assert.match((await b.send('POST', services, serviceOf('late', '10.7.0.2'))).body.message, /does not match/);
  });

  it('a rejected Service, which releases its address, is not repeated', async (t) => {
    const { received } = await webhookFor(t, 'services', false);
    const service = named('s', { spec: { ports: [{ port: 80 }] } });
    assert.equal((await b.send('POST', `${await namespace()}/services`, service)).code, 400);
    assert.equal(received.length, 1);
  });

  it('of two concurrent default PriorityClasses, one is rejected', async (t) => {
    const usual = { value: 1, globalDefault: true };
    beforeWriteOf('/second', () => a.must('POST', PRIORITIES, named('first', usual)));
    t.after(() => a.must('DELETE', `${PRIORITIES}/first`));
    assert.match((await b.send('POST', PRIORITIES, named('second', usual))).body.message, /already marked as default/);
  });

  it('a webhook configuration that keeps changing stops no write, and repeats only those that it names', async (t) => {
    const path = await namespace();
    const [other, own] = [await webhookFor(t, 'services'), await webhookFor(t, 'podtemplates')];
    const template = { template: { spec: { containers: [{ name: 'c', image: 'i' }] } } };
    await b.must('POST', `${path}/podtemplates`, named('first', template));
    for (const [name, changed, calls] of [
      ['other', other, 1],
      ['own', own, 3],
    ] as const) {
      own.received.length = 0;
      const change = (attempt: number) =>
        a.must('PATCH', changed.path, { webhooks: [{ ...changed.webhook, timeoutSeconds: 10 + attempt }] });
      const seen = beforeWriteOf(`/${name}`, change, Number.POSITIVE_INFINITY);
      await b.must('POST', `${path}/podtemplates`, named(name, template));
      assert.ok(seen.attempts <= REGISTRY_LIMITS.verifiedAttempts + 1 && own.received.length <= calls + 1, name);
      assert.equal(own.received.length > 1, calls > 1, name);
    }
  });
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildPlugins, entriesInForce, pluginFlagsError } from '../../../apiserver/admission/build.ts';
import { admissionChain } from '../../../apiserver/admission/chain.ts';
import type { AdmissionRequest } from '../../../apiserver/admission/plugin.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import type { RequestContext } from '../../../apiserver/request.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { fakeCluster } from '../controllers/fake-registry.ts';
import { fakeServices, findNamespaces } from './fake-services.ts';

const { definition } = fakeCluster();
const namespace = (phase: string): KubeObject => ({ metadata: {}, status: { phase } });

function chain(known: Readonly<Record<string, KubeObject>>, enable: readonly string[] = []) {
  const created: string[] = [];
  const plugins = buildPlugins(
    { enable, disable: [] },
    fakeServices({
      objects: {
        find: findNamespaces((name) => known[name] ?? (created.includes(name) ? namespace('Active') : undefined)),
        list: async () => [],
      },
      createNamespace: async (name) => created.push(name),
    }),
  );
  return { ...admissionChain(plugins), created };
}

function request(
  operation: AdmissionRequest['operation'],
  plural: string,
  space: string,
  name: string,
  object?: KubeObject,
): AdmissionRequest {
  const group = plural === 'localsubjectaccessreviews' ? 'authorization.k8s.io' : '';
  return {
    operation,
    definition: definition(group, plural),
    subresource: '',
    namespace: space,
    name,
    object,
    oldObject: undefined,
    dryRun: false,
    context: {} as RequestContext,
  };
}

describe('NamespaceLifecycle', () => {
  const rows: readonly (readonly [string, AdmissionRequest, string | undefined])[] = [
    ['creates where the cache knows the namespace', request('CREATE', 'configmaps', 'known', 'x'), undefined],
    ['not where nobody knows it', request('CREATE', 'configmaps', 'nope', 'x'), 'namespaces "nope" not found'],
    ['but updates of what remains there', request('UPDATE', 'configmaps', 'nope', 'x'), undefined],
    ['and deletes there', request('DELETE', 'configmaps', 'nope', 'x'), undefined],
    [
      'not where it goes',
      request('CREATE', 'configmaps', 'going', 'x'),
      'configmaps "x" is forbidden: unable to create new content in namespace going because it is being terminated',
    ],
    [
      'nor without a name',
      request('CREATE', 'configmaps', 'going', '', { metadata: { generateName: 'a-' } }),
      'configmaps "a-" is forbidden: unable to create new content in namespace going because it is being terminated',
    ],
    ['but updates there', request('UPDATE', 'configmaps', 'going', 'x'), undefined],
    ['access reviews anywhere', request('CREATE', 'localsubjectaccessreviews', 'nope', ''), undefined],
    [
      'keeps default',
      request('DELETE', 'namespaces', 'default', 'default'),
      'namespaces "default" is forbidden: this namespace may not be deleted',
    ],
    [
      'keeps kube-system',
      request('DELETE', 'namespaces', '', 'kube-system'),
      'namespaces "kube-system" is forbidden: this namespace may not be deleted',
    ],
    ['not kube-node-lease', request('DELETE', 'namespaces', '', 'kube-node-lease'), undefined],
    ['a new namespace', request('CREATE', 'namespaces', 'new', 'new'), undefined],
  ];
  for (const [name, what, refusal] of rows) {
    it(name, async () => {
      const { mutate, validate } = chain({ known: namespace('Active'), going: namespace('Terminating') });
      const run = mutate(what).then(() => validate(what));
      if (refusal === undefined) await run;
      else await assert.rejects(run, (error: unknown) => error instanceof ApiError && error.message === refusal);
    });
  }
  it('reports the reason in a cause', async () => {
    const { mutate } = chain({ going: namespace('Terminating') });
    await assert.rejects(mutate(request('CREATE', 'configmaps', 'going', 'x')), (error: unknown) => {
      assert.ok(error instanceof ApiError);
      assert.equal(error.code, 403);
      assert.deepEqual(error.details?.causes, [
        { reason: 'NamespaceTerminating', message: 'namespace going is being terminated', field: 'metadata.namespace' },
      ]);
      return true;
    });
  });
});

describe('plugins by flag', () => {
  it('are enabled in the order of the chain', () => {
    const namesOf = (enable: readonly string[], disable: readonly string[]) =>
      entriesInForce({ enable, disable }).map(({ name }) => name);
    const usual = namesOf([], []);
    assert.deepEqual([usual[0], usual.at(-1), usual.length], ['NamespaceLifecycle', 'ResourceQuota', 27]);
    const more = namesOf(['AlwaysDeny', 'NamespaceExists', 'NamespaceAutoProvision'], usual.slice(1));
    assert.deepEqual(more, ['NamespaceAutoProvision', 'NamespaceLifecycle', 'NamespaceExists', 'AlwaysDeny']);
    assert.deepEqual(namesOf([], usual), []);
  });
  const rows: readonly (readonly [readonly string[], readonly string[], string | undefined])[] = [
    [['NodeRestriction'], ['ServiceAccount'], undefined],
    [['Nope'], [], 'enable-admission-plugins plugin "Nope" is unknown'],
    [[], ['Nope'], 'disable-admission-plugins plugin "Nope" is unknown'],
    [
      ['EventRateLimit'],
      [],
      'enable-admission-plugins plugin "EventRateLimit" needs a configuration: --admission-control-config-file',
    ],
    [
      ['PodSecurity'],
      ['PodSecurity'],
      'PodSecurity in enable-admission-plugins and disable-admission-plugins overlapped',
    ],
  ];
  for (const [enable, disable, error] of rows)
    it(`${enable} ${disable}`, () => assert.equal(pluginFlagsError({ enable, disable }), error));
  it('NamespaceAutoProvision creates the namespace first', async () => {
    const { mutate, created } = chain({}, ['NamespaceAutoProvision']);
    await mutate(request('CREATE', 'configmaps', 'nope', 'x'));
    assert.deepEqual(created, ['nope']);
  });
  it('AlwaysDeny denies', () =>
    assert.rejects(
      chain({ a: namespace('Active') }, ['AlwaysDeny']).mutate(request('CREATE', 'configmaps', 'a', 'x')),
      /admission control is denying all modifications/,
    ));
});

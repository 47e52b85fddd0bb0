import { apply, type CostRequest, type Dimension, dryRun, keys, patch, post, put, times } from './requests.ts';

const CORE = '/api/v1/namespaces/default';
const MAPS = `${CORE}/configmaps`;
const TEMPLATES = `${CORE}/podtemplates`;
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
export const SAMPLES = '/apis/bench.example.com/v1/namespaces/default/samples';

const configMap = (name: string, rest: object, metadata: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, ...metadata },
  ...rest,
});
const podSpec = (container: object, rest: object = {}): object => ({
  containers: [{ name: 'c', image: 'i', ...container }],
  ...rest,
});
const template = (name: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'PodTemplate',
  metadata: { name },
  template: { spec },
});
const sample = (name: string, spec: object): object => ({
  apiVersion: 'bench.example.com/v1',
  kind: 'Sample',
  metadata: { name },
  spec,
});
const crd = (plural: string, kind: string, properties: object): object => {
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties } } };
  return {
    metadata: { name: `${plural}.bench.example.com` },
    spec: {
      group: 'bench.example.com',
      scope: 'Namespaced',
      names: { plural, kind },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
};
const named = (size: number): { readonly name: string }[] => times(size, (i) => ({ name: `n${i}` }));
const managers = (size: number, operation: string): object[] =>
  times(size, (i) => ({
    manager: `m${i}`,
    operation,
    apiVersion: 'v1',
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:data': { [`f:k${i}`]: {} } },
  }));
const yaml = (name: string, text: string): CostRequest =>
  dryRun({ ...post(MAPS, `metadata: {name: ${name}}\n${text}\n`), contentType: 'application/yaml' });

/** Creates the custom resource at SAMPLES. */
export const SETUP: CostRequest = post(
  CRDS,
  crd('samples', 'Sample', {
    set: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
    numbers: { type: 'array', items: { type: 'integer' } },
    keyed: {
      type: 'array',
      items: { type: 'object', required: ['name'], properties: { name: { type: 'string' } } },
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
    },
  }),
);

const dimension = (name: string, size: number, code: number, requests: Dimension['requests']): Dimension => ({
  name,
  size,
  code,
  requests,
});

export const DIMENSIONS: readonly Dimension[] = [
  dimension('create-keys', 2000, 201, (n, name) => [dryRun(post(MAPS, configMap(name, { data: keys(n, 'v') })))]),
  dimension('apply-keys', 2000, 201, (n, name) => [
    dryRun(apply(`${MAPS}/${name}`, 'a', configMap(name, { data: keys(n, 'v') }))),
  ]),
  dimension('apply-replaced-keys', 1000, 200, (n, name) => [
    apply(`${MAPS}/${name}`, 'a', configMap(name, { data: keys(n, 'v') })),
    dryRun(apply(`${MAPS}/${name}`, 'a', configMap(name, { data: keys(n, 'v', 'other') }))),
  ]),
  dimension('apply-conflicts', 2000, 409, (n, name) => [
    post(MAPS, configMap(name, { data: keys(n, 'v') })),
    apply(`${MAPS}/${name}`, 'a', configMap(name, { data: keys(n, 'w') })),
  ]),
  dimension('apply-list-items', 1000, 200, (n, name) => [
    apply(`${TEMPLATES}/${name}`, 'a', template(name, podSpec({ env: named(n) }))),
    dryRun(apply(`${TEMPLATES}/${name}`, 'a', template(name, podSpec({ env: named(n).slice(1).reverse() })))),
  ]),
  dimension('apply-set-items', 2000, 201, (n, name) => [
    dryRun(apply(`${SAMPLES}/${name}`, 'a', sample(name, { set: Object.keys(keys(n, 0)) }))),
  ]),
  dimension('appliers', 500, 200, (n, name) => [
    post(MAPS, configMap(name, {})),
    put(`${MAPS}/${name}`, configMap(name, { data: keys(n, 'v') })),
    patch('merge', `${MAPS}/${name}`, { metadata: { managedFields: managers(n, 'Apply') } }),
    dryRun(apply(`${MAPS}/${name}`, 'm0', configMap(name, { data: keys(n, 'v', 'other') }))),
  ]),
  dimension('updaters', 1000, 200, (n, name) => [
    post(MAPS, configMap(name, { data: keys(n, 'v') })),
    dryRun(patch('merge', `${MAPS}/${name}`, { metadata: { managedFields: managers(n, 'Update') } })),
  ]),
  dimension('owners', 1000, 201, (n, name) => {
    const ownerReferences = times(n, (i) => ({ apiVersion: 'v1', kind: 'Pod', name: `p${i}`, uid: `u${i}` }));
    return [dryRun(post(MAPS, configMap(name, {}, { ownerReferences })))];
  }),
  dimension('controlling-owners', 1000, 422, (n, name) => {
    const owner = { apiVersion: 'v1', kind: 'Pod', name: 'p', controller: true };
    return [post(MAPS, configMap(name, {}, { ownerReferences: times(n, (i) => ({ ...owner, uid: `u${i}` })) }))];
  }),
  dimension('finalizers', 1000, 200, (n, name) => [
    post(MAPS, configMap(name, {}, { finalizers: times(n, (i) => `a.io/f${i}`) })),
    dryRun(patch('strategic-merge', `${MAPS}/${name}`, { metadata: { finalizers: times(n, (i) => `b.io/f${i}`) } })),
  ]),
  dimension('invalid-labels', 2000, 422, (n, name) => [post(MAPS, configMap(name, {}, { labels: keys(n, '-') }))]),
  dimension('json-patch-operations', 1000, 200, (n, name) => {
    const operations = times(n, (i) => ({ op: 'replace', path: `/data/k${i}`, value: 'w' }));
    return [post(MAPS, configMap(name, { data: keys(n, 'v') })), dryRun(patch('json', `${MAPS}/${name}`, operations))];
  }),
  dimension('merge-patch-keys', 2000, 200, (n, name) => [
    post(MAPS, configMap(name, { data: keys(n, 'v') })),
    dryRun(patch('merge', `${MAPS}/${name}`, { data: keys(n, null) })),
  ]),
  dimension('strategic-patch-items', 1000, 200, (n, name) => {
    const env = named(n).reverse();
    const spec = podSpec({ '$setElementOrder/env': env, env: env.map((one) => ({ ...one, value: 'v' })) });
    return [
      post(TEMPLATES, template(name, podSpec({ env: named(n) }))),
      dryRun(patch('strategic-merge', `${TEMPLATES}/${name}`, { template: { spec } })),
    ];
  }),
  dimension('containers', 300, 201, (n, name) => {
    const containers = named(n).map((one) => ({ ...one, image: 'i', volumeMounts: [{ ...one, mountPath: '/m' }] }));
    return [dryRun(post(TEMPLATES, template(name, { containers, volumes: named(n) })))];
  }),
  dimension('volume-paths', 2000, 201, (n, name) => {
    const volumes = [{ name: 'v', configMap: { name: 'c', items: times(n, (i) => ({ key: 'k', path: `d/${i}` })) } }];
    return [dryRun(post(TEMPLATES, template(name, podSpec({}, { volumes }))))];
  }),
  dimension('service-ports', 1000, 201, (n, name) => {
    const ports = named(n).map((one, i) => ({ ...one, port: i + 1 }));
    return [dryRun(post(`${CORE}/services`, { metadata: { name }, spec: { ports } }))];
  }),
  dimension('role-rules', 1000, 201, (n, name) => {
    const rules = times(n, (i) => ({ apiGroups: [''], resources: [`r${i}`], verbs: ['get'] }));
    return [dryRun(post('/apis/rbac.authorization.k8s.io/v1/clusterroles', { metadata: { name }, rules }))];
  }),
  dimension('yaml-keys', 1000, 201, (n, name) => [yaml(name, `data:\n${times(n, (i) => `  k${i}: v`).join('\n')}`)]),
  dimension('yaml-aliases', 1000, 201, (n, name) => [
    yaml(name, `data:\n  first: &a v\n${times(n, (i) => `  k${i}: *a`).join('\n')}`),
  ]),
  dimension('yaml-alias-bomb', 10_000, 400, (n, name) => [
    yaml(name, `data:\n  first: &a ${'v'.repeat(n)}\n${times(n / 10, (i) => `  k${i}: *a`).join('\n')}`),
  ]),
  dimension('duplicate-json-keys', 5000, 201, (n, name) => [
    dryRun(post(MAPS, `{"metadata":{"name":"${name}"},${times(n, (i) => `"data":{"k${i % 100}":"v"}`)}}`)),
  ]),
  dimension('label-selector-terms', 2000, 200, (n) => [
    { method: 'GET', path: `/api/v1/namespaces?labelSelector=${times(n, (i) => `!k${i}`)}` },
  ]),
  dimension('field-selector-terms', 1000, 200, (n) => [
    { method: 'GET', path: `/api/v1/namespaces?fieldSelector=${times(n, (i) => `metadata.name!=n${i}`)}` },
  ]),
  dimension('schema-properties', 1000, 201, (n) => [
    dryRun(post(CRDS, crd('wides', 'Wide', keys(n, { type: 'string', default: 'v' })))),
  ]),
  dimension('custom-keyed-items', 1000, 200, (n, name) => [
    post(SAMPLES, sample(name, { keyed: named(n) })),
    dryRun(patch('merge', `${SAMPLES}/${name}`, { spec: { keyed: named(n + 1).reverse() } })),
  ]),
  dimension('custom-invalid-items', 2000, 422, (n, name) => [
    post(SAMPLES, sample(name, { numbers: times(n, () => 'text') })),
  ]),
];

import { randomBytes } from 'node:crypto';
import { podTemplate } from '../envelope/deployments.ts';
import { nameOf } from '../kube/objects.ts';

/** Encodes the body of a request. */
export const toJson = (object: object): Buffer => Buffer.from(JSON.stringify(object));

/** Returns Pod number `n`, with additional fields in its spec. */
export function podOf(n: number, placement: object): Buffer {
  const { metadata, spec } = podTemplate('shop');
  return toJson({ metadata: { ...metadata, name: nameOf(n) }, spec: { ...spec, ...placement } });
}

/** Returns a Secret with 100 KB that cannot be compressed, like a release of Helm. */
export const secretOf = (n: number): Buffer =>
  toJson({ metadata: { name: nameOf(n) }, data: { chart: randomBytes(100_000).toString('base64') } });

/** The collection of the first CRD. */
export const ROUTES = '/apis/group0.example.com/v1/namespaces/default/route0s';

/** Returns an object of `ROUTES`. */
export function routeOf(n: number): Buffer {
  const rules = ['cart', 'search'].map((name) => ({ path: `/${name}`, backends: [{ name, port: 8080 }] }));
  const spec = { hosts: [`shop-${n}.example.com`], rules };
  return toJson({ apiVersion: 'group0.example.com/v1', kind: 'Route0', metadata: { name: nameOf(n) }, spec });
}

const NAME = { type: 'string', maxLength: 253, pattern: '^[a-z0-9][-a-z0-9.]*$' };
const listOf = (items: object): object => ({ type: 'array', maxItems: 16, items });
const objectOf = (properties: object, rule?: string): object => ({
  type: 'object',
  properties,
  ...(rule !== undefined && { 'x-kubernetes-validations': [{ rule }] }),
});
const BACKEND = objectOf(
  { name: NAME, kind: { ...NAME, default: 'service' }, port: { type: 'integer', minimum: 1, maximum: 65_535 } },
  "self.kind != 'service' || has(self.port)",
);
const RULE = objectOf(
  { path: { type: 'string', maxLength: 1024, default: '/' }, backends: listOf(BACKEND) },
  "self.path.startsWith('/') && !self.path.contains('//')",
);
const LEAVES = [
  { type: 'string' },
  { type: 'integer', format: 'int32' },
  { type: 'boolean' },
  listOf({ type: 'string' }),
  { type: 'string', enum: ['Always', 'Never'] },
];
const FIELDS_PER_OBJECT = 10;

/**
 * Returns CRD number `n` of `count`. As with those of public operators, most have a few kilobytes and a few have
 * hundreds. Each has defaults, patterns and two CEL rules.
 */
export function crdOf(n: number, count: number): Buffer {
  const fields = Math.round(10 * 700 ** (((n + 1) / count) ** 2));
  const spec = objectOf({ hosts: listOf(NAME), rules: listOf(RULE), options: treeOf(fields, `f${n}x`) });
  const [group, plural] = [`group${n % 20}.example.com`, `route${n}s`];
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: objectOf({ spec }) } }];
  return toJson({
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { plural, kind: `Route${n}` }, versions },
  });
}

/** Returns nested objects with `fields` leaves. No two have the same names, so that a server cannot share them. */
function treeOf(fields: number, prefix: string): object {
  const isLast = fields <= FIELDS_PER_OBJECT;
  const length = isLast ? fields : Math.min(FIELDS_PER_OBJECT, Math.ceil(fields / FIELDS_PER_OBJECT));
  const childOf = (i: number) =>
    isLast ? LEAVES[i % LEAVES.length] : treeOf(Math.floor((fields + i) / length), prefix + i);
  return objectOf(Object.fromEntries(Array.from({ length }, (_, i) => [prefix + i, childOf(i)])));
}

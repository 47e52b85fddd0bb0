import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Prng } from '../../../../base/prng.ts';
import { textOf } from '../cel/texts.ts';
import type { Comparison } from './comparison.ts';
import { addMistake, moreAtomic, objectSchema, PRESERVE, restricted } from './schemas.ts';
import { CRDS, crdOf, GROUP, type Request, versionOf } from './servers.ts';
import { changed, FORMATS, valueFor } from './values.ts';

const STATUS = { subresources: { status: {} } };
const OPEN = { type: 'object', ...PRESERVE };
const rootOf = (spec: JsonObject): JsonObject => ({ type: 'object', properties: { spec, status: spec } });
const strictSchema = (random: Prng): JsonObject =>
  restricted(random, objectSchema(random, { depth: 2, isStrict: true }));
const pathOf = (version: string): string => `/apis/${GROUP}/${version}/things`;

const thing = (name: string, content: JsonObject, version = 'v1'): JsonObject => ({
  apiVersion: `${GROUP}/${version}`,
  kind: 'Thing',
  metadata: { name },
  ...content,
});

const create = (name: string, content: JsonObject): Request => ({
  method: 'POST',
  path: pathOf('v1'),
  body: thing(name, content),
});

const replace = (path: string, part: string, value: Json): Request => ({
  method: 'PATCH',
  path,
  contentType: 'application/json-patch+json',
  body: [{ op: 'add', path: `/${part}`, value }],
});

const tryCrd = (schema: JsonObject): Request => ({
  method: 'POST',
  path: `${CRDS}?dryRun=All`,
  body: crdOf('trials', [versionOf('v1', schema)]),
});

async function acceptedSchema(comparison: Comparison, generate: () => JsonObject): Promise<JsonObject> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const spec = generate();
    if (await comparison.send(tryCrd({ type: 'object', properties: { spec } }))) return spec;
  }
  throw new Error('no generated schema is accepted');
}

/** Validates CRDs, most of which have a mistake. */
export async function definitions(comparison: Comparison, random: Prng): Promise<void> {
  for (let i = 0; i < 25; i++) {
    const schema = strictSchema(random);
    for (let left = random.between(0, 2); left > 0; left--) addMistake(random, schema);
    await comparison.send(tryCrd(schema));
  }
}

/** Validates strings of every format. */
export async function formats(comparison: Comparison, random: Prng): Promise<void> {
  const lists = Object.keys(FORMATS).map((format) => [format, { type: 'array', items: { type: 'string', format } }]);
  await comparison.install([versionOf('v1', { type: 'object', properties: Object.fromEntries(lists) })]);
  for (const [format, samples] of Object.entries(FORMATS)) {
    const texts = new Set(Array.from({ length: 200 }, () => textOf(random, samples)));
    await comparison.send(create(`${format}-${random.seed}`, { [format]: [...texts] }));
  }
}

/** Creates and updates objects. Some were stored before the schema had any restriction, and may stay invalid. */
export async function validation(comparison: Comparison, random: Prng): Promise<void> {
  const schema = await acceptedSchema(comparison, () => strictSchema(random));
  const stored = Array.from({ length: 4 }, (_, i) => ({
    name: `old-${random.seed}-${i}`,
    value: valueFor(random, schema, 0.02),
  }));
  await comparison.install([versionOf('v1', OPEN)]);
  for (const { name, value } of stored) await comparison.send(create(name, { spec: value, status: value }), name);
  await comparison.install([versionOf('v1', rootOf(schema), STATUS)]);
  for (const { name, value } of stored) {
    await comparison.send(create(`not-${name}`, { spec: valueFor(random, schema, 0.02) }));
    for (const part of ['spec', 'status', 'spec']) {
      const path = `${pathOf('v1')}/${name}${part === 'status' ? '/status' : ''}`;
      await comparison.send(replace(path, part, changed(random, schema, value)), name);
    }
  }
}

/** Several managers apply and update objects, while lists and maps become atomic or granular, and a version goes. */
export async function histories(comparison: Comparison, random: Prng): Promise<void> {
  const granular = await acceptedSchema(comparison, () => objectSchema(random, { depth: 2, isStrict: false }));
  (granular['properties'] as JsonObject)['replicas'] = { type: 'integer', default: 1 };
  const atomic = moreAtomic(random, granular);
  const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
  for (const schema of random.chance(0.5) ? [granular, atomic] : [atomic, granular]) {
    const versions = random.chance(0.6) ? ['v1', 'v2'] : ['v1'];
    const declared = random.chance(0.1) ? versions : ['v1', 'v2'];
    await comparison.install(
      declared.map((name) =>
        versionOf(name, rootOf(schema), { served: versions.includes(name), subresources: { status: {}, scale } }),
      ),
    );
    for (let step = 0; step < 24; step++) {
      const name = `applied-${random.seed}-${step % 2}`;
      await comparison.send(writeOf(random, schema, { name, version: random.pick(versions) }), name);
    }
  }
}

function writeOf(
  random: Prng,
  schema: JsonObject,
  { name, version }: Readonly<Record<'name' | 'version', string>>,
): Request {
  const endpoint = random.chance(0.75) ? '' : random.pick(['/status', '/status', '/status', '/status', '/scale']);
  const path = `${pathOf(version)}/${name}${endpoint}?fieldManager=${random.pick(['a', 'a', 'b', 'c'])}`;
  const part = random.chance(endpoint === '/status' ? 0.9 : 0.02) ? 'status' : 'spec';
  const value = valueFor(random, schema, 0.01);
  const body =
    endpoint === '/scale'
      ? thing(name, { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: random.between(1, 3) } })
      : thing(name, random.chance(0.1) ? {} : { [part]: value }, version);
  if (random.chance(0.7))
    return {
      method: 'PATCH',
      path: `${path}&force=${random.chance(0.5)}`,
      body,
      contentType: 'application/apply-patch+yaml',
    };
  if (endpoint !== '/scale' && random.chance(0.4)) return replace(path, part, value);
  return { method: 'PATCH', path, body, contentType: 'application/merge-patch+json' };
}

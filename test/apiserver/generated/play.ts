import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { apiVersionOf } from '../../../apiserver/scheme/decode.ts';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import { type Json, type JsonObject, textAt } from '../../../apiserver/scheme/json.ts';
import { NEWEST_RELEASE } from '../../../apiserver/scheme/releases.ts';
import { PATCH_TYPES } from '../cases/case.ts';
import type { Answer, Send } from '../kit/server.ts';
import { defaultKinds } from '../services.ts';
import type { Case, Scene } from './generate.ts';
import { jsonPatchOf, mergePatchOf } from './patches.ts';
import { withEdits } from './paths.ts';
import { type Result, resultOf } from './result.ts';

const KINDS = defaultKinds(featuresOf(NEWEST_RELEASE));

const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';
const RETRIES = 3;
const BY = 'fieldManager=generated';

/**
 * Stores the scene's object, sends its cases and removes the object. Returns the result of storing it, then those of the
 * cases; there are none when the server rejects the object.
 */
export async function play(scene: Scene, send: Send): Promise<readonly Result[]> {
  const definition = KINDS.find((one) => one.kind === scene.kind && apiVersionOf(one) === scene.apiVersion);
  if (definition === undefined) throw new TypeError(`${scene.kind} is not a built-in kind`);
  const collection = await collectionOf(definition, send);
  const created = await send('POST', `${collection}?${BY}`, scene.object);
  if (created.code !== 201) return [resultOf(created)];
  const path = `${collection}/${textAt(scene.object, 'metadata', 'name')}`;
  if (scene.status !== undefined)
    await send(
      'PATCH',
      `${path}/status?fieldManager=reporter`,
      { status: scene.status },
      { 'content-type': PATCH_TYPES.merge },
    );
  const read = async (): Promise<JsonObject> => (definition.stored ? (await send('GET', path)).body : {});
  const stage = { definition, collection, path, object: scene.object, live: await read() };
  const answers = await Promise.all(
    scene.cases.map(async (one) => {
      let answer = await send(...requestOf(one, stage));
      // A controller inside the server may have written the status meanwhile.
      for (let left = RETRIES; answer.code === 409 && left > 0; left--)
        answer = await send(...requestOf(one, { ...stage, live: await read() }));
      return answer;
    }),
  );
  if (definition.stored) await remove(path, send);
  return [created, ...answers].map(resultOf);
}

/** Each kind has a namespace of its own, so that quotas and limit ranges do not affect Pods. */
async function collectionOf(definition: ResourceDefinition, send: Send): Promise<string> {
  const root = `${definition.group === '' ? '/api' : '/apis'}/${apiVersionOf(definition)}`;
  if (definition.scope === 'Cluster') return `${root}/${definition.plural}`;
  const name = definition.plural === 'events' ? 'default' : `generated-${definition.plural}`;
  await send('POST', '/api/v1/namespaces', { metadata: { name } });
  return `${root}/namespaces/${name}/${definition.plural}`;
}

interface Stage {
  readonly definition: ResourceDefinition;
  readonly collection: string;
  readonly path: string;
  /** As it was sent, and as the server has it. */
  readonly object: JsonObject;
  readonly live: JsonObject;
}

function requestOf(one: Case, { definition, collection, path, object, live }: Stage): Parameters<Send> {
  const { operation, subresource, edit } = one;
  const accept = one.asTable ? { accept: TABLE } : {};
  const query = `?dryRun=All&${BY}`;
  const target = subresource === '' ? path : `${path}/${subresource}`;
  const patch = (type: keyof typeof PATCH_TYPES, url: string, body: Json): Parameters<Send> => [
    'PATCH',
    url,
    JSON.stringify(body),
    { ...accept, 'content-type': PATCH_TYPES[type] },
  ];
  const whole = withEdits(one.object ?? (operation === 'apply' ? object : live), [edit]);
  switch (operation) {
    case 'create':
      return ['POST', (subresource === '' ? collection : target) + query, whole, accept];
    case 'update':
      return ['PUT', target + query, whole, accept];
    case 'delete':
      return ['DELETE', path, whole];
    case 'json':
      return patch(operation, target + query, jsonPatchOf(edit));
    case 'merge':
      return patch(operation, target + query, mergePatchOf(one.object ?? live, edit, undefined));
    case 'strategic':
      return patch(operation, target + query, mergePatchOf(one.object ?? live, edit, definition.schema));
    case 'apply': {
      const url =
        one.object === undefined || subresource !== ''
          ? target
          : `${collection}/${textAt(one.object, 'metadata', 'name')}`;
      return patch(operation, `${url}${query}&force=true`, whole);
    }
  }
}

/** Removes the finalizers too: no controller runs beside the servers. */
async function remove(path: string, send: Send): Promise<void> {
  const { body }: Answer = await send('DELETE', path, { gracePeriodSeconds: 0, propagationPolicy: 'Background' });
  if (body?.kind === 'Namespace') await send('PUT', `${path}/finalize`, { ...body, spec: {} });
  if (body?.metadata?.finalizers !== undefined && body.kind !== 'CustomResourceDefinition')
    await send('PATCH', path, { metadata: { finalizers: null } }, { 'content-type': PATCH_TYPES.merge });
}

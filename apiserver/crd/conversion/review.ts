import { randomUUID } from 'node:crypto';
import { ApiError } from '../../errors.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import { at, isArray, isObject, type Json, type JsonObject, type KubeObject, textAt } from '../../scheme/json.ts';
import { restoreMetadata } from './converted-metadata.ts';

/** ConversionReview of apiextensions.k8s.io. Source: apiextensions pkg/apiserver/conversion/webhook_converter.go. */

const GROUP = 'apiextensions.k8s.io';

export interface ConversionReview {
  readonly version: 'v1' | 'v1beta1';
  readonly uid: string;
  readonly body: JsonObject;
}

/**
 * Builds a ConversionReview. `versions` lists the review versions that the webhook supports, in order of preference.
 * Errors: ApiError.
 */
export function conversionReview(
  objects: readonly KubeObject[],
  apiVersion: string,
  versions: readonly string[],
): ConversionReview {
  const version = versions.find((one) => one === 'v1' || one === 'v1beta1');
  if (version === undefined) throw conversionError('no supported conversion review versions');
  const uid = randomUUID();
  const body: JsonObject = {
    kind: 'ConversionReview',
    apiVersion: `${GROUP}/${version}`,
    request: { uid, desiredAPIVersion: apiVersion, objects: [...objects] },
    response: { uid: '', convertedObjects: null, result: { metadata: {} } },
  };
  return { version, uid, body };
}

/** Returns a conversion error. As in kube-apiserver, it has no reason. */
export const conversionError = (message: string): ApiError => new ApiError(500, '', message);

/** Returns the webhook's name for errors, which includes the version of the object that it was given. */
export function webhookOf(object: KubeObject | undefined): string {
  return `conversion webhook for ${object?.apiVersion ?? ''}, Kind=${object?.kind ?? ''}`;
}

/** Returns the objects of a webhook's response, with the metadata of the originals. Errors: ApiError. */
export function convertedObjects(
  answer: Json,
  { version, uid }: ConversionReview,
  asked: readonly KubeObject[],
  apiVersion: string,
): readonly KubeObject[] {
  const webhook = webhookOf(asked[0]);
  const fail = (why: string): ApiError => conversionError(`${webhook} failed: ${why}`);
  const wanted = `${GROUP}/${version}, Kind=ConversionReview`;
  const foundVersion = textAt(answer, 'apiVersion');
  const kind = textAt(answer, 'kind');
  const found = `${foundVersion || '/'}, Kind=${kind}`;
  if (version === 'v1' && found !== wanted) throw fail(`expected webhook response of ${wanted}, got ${found}`);
  const response = at(answer, 'response');
  if (!isObject(response)) throw fail('no response provided');
  if (version === 'v1' && textAt(response, 'uid') !== uid)
    throw fail(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(textAt(response, 'uid'))}`);
  const status = textAt(response, 'result', 'status');
  if (status !== 'Success')
    throw fail(textAt(response, 'result', 'message') || `response.result.status was '${status}', not 'Success'`);
  const { convertedObjects: listed } = response;
  const objects = isArray(listed) ? listed : [];
  if (objects.length !== asked.length)
    throw conversionError(`${webhook} returned ${objects.length} objects, expected ${asked.length}`);
  return asked.map((original, index) => {
    const converted = objects[index];
    const invalid = (why: string): ApiError =>
      conversionError(`${webhook} returned invalid object at index ${index}: ${why}`);
    if (!isObject(converted))
      throw conversionError(
        `json: cannot unmarshal ${jsonType(converted)} into Go value of type map[string]interface {}`,
      );
    if (textAt(converted, 'kind') === '')
      throw conversionError(`Object 'Kind' is missing in '${writeJson(converted).slice(0, SHOWN_OBJECT)}'`);
    checkIdentity(original, converted, apiVersion, invalid);
    return restoreMetadata(original, converted, (why) =>
      conversionError(`${webhook} returned invalid metadata: ${why}`),
    );
  });
}

/** Characters of an object in an error. */
const SHOWN_OBJECT = 1024;

const jsonType = (value: Json | undefined): string =>
  value === null || value === undefined
    ? 'null'
    : isArray(value)
      ? 'array'
      : typeof value === 'boolean'
        ? 'bool'
        : typeof value;

function checkIdentity(
  original: KubeObject,
  converted: KubeObject,
  apiVersion: string,
  invalid: (why: string) => ApiError,
): void {
  if (converted.apiVersion !== apiVersion)
    throw invalid(`invalid groupVersion (expected ${apiVersion}, received ${converted.apiVersion ?? ''})`);
  if (converted.kind !== original.kind)
    throw invalid(`invalid kind (expected ${original.kind ?? ''}, received ${converted.kind ?? ''})`);
  for (const [field, named] of [
    ['name', 'name'],
    ['namespace', 'namespace'],
    ['uid', 'UID'],
  ] as const) {
    const before = textAt(original, 'metadata', field);
    const after = textAt(converted, 'metadata', field);
    if (before !== after)
      throw conversionError(
        `${webhookOf(original)} returned invalid object: must have the same ${named}: ${before} != ${after}`,
      );
  }
}

import { ApiError } from '../errors.ts';
import { MAX_ACCEPTED_TYPES } from '../request.ts';
import { ownOf } from '../scheme/json.ts';

/** The response format. `as` selects a representation other than the object's own kind. */
export interface OutputForm {
  readonly mediaType: 'application/json' | 'application/yaml' | 'application/vnd.kubernetes.protobuf';
  readonly as: 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList' | undefined;
  /** The version of meta.k8s.io that `as` is requested in. */
  readonly metaVersion: 'v1' | 'v1beta1';
}

/** The formats that an endpoint supports. */
export interface OutputChoice {
  readonly forms: readonly ('Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList')[];
  readonly stream?: boolean;
  /**
   * Whether the objects themselves can be sent as protobuf, which holds for built-in kinds. Their metadata always can.
   */
  readonly protobuf?: boolean;
}

export const PLAIN_JSON: OutputForm = { mediaType: 'application/json', as: undefined, metaVersion: 'v1' };

interface Clause {
  readonly type: string;
  readonly parameters: Readonly<Record<string, string>>;
  readonly quality: number;
}

/**
 * Returns the first acceptable form, by quality, then by order. Errors: ApiError 406.
 * Source: apiserver handlers/negotiation.
 */
export function negotiateOutput(accept: string | undefined, choice: OutputChoice): OutputForm {
  if (accept === undefined || accept.trim() === '') return PLAIN_JSON;
  const clauses = parseAccept(accept);
  for (const clause of clauses) {
    const form = formOf(clause, choice);
    if (form !== undefined) return form;
  }
  const isOnlyStreamMissing = clauses.some((clause) => formOf(clause, { ...choice, stream: false }) !== undefined);
  const types = isOnlyStreamMissing
    ? 'application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch'
    : 'application/json, application/yaml, application/vnd.kubernetes.protobuf';
  throw new ApiError(406, 'NotAcceptable', `only the following media types are accepted: ${types}`);
}

const PROTOBUF = 'application/vnd.kubernetes.protobuf';

/** Returns undefined if the clause requests a form that is not offered. */
function formOf({ type, parameters }: Clause, choice: OutputChoice): OutputForm | undefined {
  const mediaType = mediaTypeOf(type, choice);
  if (mediaType === undefined) return undefined;
  const { as, g: group, v: version } = parameters;
  if (as === undefined && group === undefined && version === undefined)
    return mediaType === PROTOBUF && choice.protobuf !== true ? undefined : { ...PLAIN_JSON, mediaType };
  const form = choice.forms.find((known) => known === as);
  const isMeta = group === 'meta.k8s.io' && (version === 'v1' || version === 'v1beta1');
  // Tables have no protobuf form.
  if (form === undefined || !isMeta || (form === 'Table' && mediaType === PROTOBUF)) return undefined;
  return { mediaType, as: form, metaVersion: version };
}

function mediaTypeOf(type: string, choice: OutputChoice): OutputForm['mediaType'] | undefined {
  if (type === 'application/json' || type === '*/*' || type === 'application/*') return 'application/json';
  if (type === PROTOBUF) return PROTOBUF;
  return type === 'application/yaml' && choice.stream !== true ? 'application/yaml' : undefined;
}

/** Returns the clauses of an Accept header, best first. */
export function parseAccept(text: string): readonly Clause[] {
  const clauses = text.split(',', MAX_ACCEPTED_TYPES).map((part) => {
    const [type = '', ...rest] = part.split(';', MAX_ACCEPTED_TYPES).map((piece) => piece.trim());
    const parameters: Record<string, string> = {};
    for (const piece of rest) {
      const equals = piece.indexOf('=');
      if (equals > 0)
        parameters[piece.slice(0, equals).toLowerCase()] = piece.slice(equals + 1).replace(/^"(.*)"$/, '$1');
    }
    const quality = Number(parameters['q'] ?? '1');
    return { type: type.toLowerCase(), parameters, quality: Number.isFinite(quality) ? quality : 1 };
  });
  return clauses.filter((clause) => clause.quality > 0).sort((a, b) => b.quality - a.quality);
}

export type BodyType = 'json' | 'yaml' | 'protobuf';
const BODY_TYPES: Readonly<Record<string, BodyType>> = {
  '': 'json',
  'application/json': 'json',
  'application/yaml': 'yaml',
  'application/vnd.kubernetes.protobuf': 'protobuf',
};

/** Returns a body's format. The default is JSON. Errors: ApiError 415. */
export function negotiateBody(contentType: string | undefined, builtIn: boolean): BodyType {
  const found = ownOf(BODY_TYPES, mediaTypeName(contentType));
  if (found === undefined || (found === 'protobuf' && !builtIn)) {
    throw unsupportedMediaType(
      Object.keys(BODY_TYPES).filter((type) => type !== '' && (builtIn || !type.includes('protobuf'))),
    );
  }
  return found;
}

/** The media type of a server-side apply. */
export const APPLY = 'application/apply-patch+yaml';

export const mediaTypeName = (contentType: string | undefined): string =>
  (contentType ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? '';

export const unsupportedMediaType = (accepted: readonly string[]): ApiError =>
  new ApiError(
    415,
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`,
  );

import {
  ApiError,
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  invalid,
} from '../errors.ts';
import type { DeleteOptions, WriteOptions } from '../registry/registry.ts';
import {
  applyFieldValidation,
  decodeBody,
  type FieldValidation,
  fieldValidationOf,
  parseBody,
} from '../scheme/decode.ts';
import { decodeEnvelope } from '../scheme/envelope.ts';
import { BASELINE_FEATURES, isAvailable } from '../scheme/features.ts';
import { type Json, textAt } from '../scheme/json.ts';
import { deleteOptions as deleteOptionsSchema } from '../scheme/meta-v1.ts';
import { validateFieldManager } from '../scheme/metadata.ts';
import { ProtobufError } from '../scheme/protobuf-error.ts';
import type { Infer } from '../scheme/shapes.ts';
import type { Steps } from '../scheme/steps.ts';
import { APPLY, type BodyType, mediaTypeName, negotiateBody } from './negotiation.ts';
import { flag, integer } from './query.ts';
import { readBody } from './read-body.ts';
import type { ResourceCall } from './resource-call.ts';

type Kind = 'CreateOptions' | 'UpdateOptions' | 'PatchOptions';

/** Reads the dryRun, fieldManager and fieldValidation of a write. Errors: ApiError 422. */
export function writeOptions(
  call: ResourceCall,
  kind: Kind,
): WriteOptions & { readonly fieldValidation: FieldValidation } {
  const { query } = call.context;
  const errors = [
    ...(kind === 'PatchOptions' ? applyErrors(call) : []),
    ...validateFieldManager(query.get('fieldManager') ?? '', 'fieldManager'),
    ...dryRunErrors(query.getAll('dryRun')),
  ];
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind }, '', errors);
  return {
    dryRun: query.getAll('dryRun').includes('All'),
    fieldManager: query.get('fieldManager') ?? '',
    fieldValidation: fieldValidationOf(query.get('fieldValidation')),
    context: call.context,
  };
}

/** An apply request must name its field manager, and only an apply request may force. */
function applyErrors({ headers, context: { query } }: ResourceCall): readonly FieldError[] {
  if (mediaTypeName(headers['content-type']) === APPLY)
    return query.get('fieldManager') ? [] : [fieldRequired('fieldManager', 'is required for apply patch')];
  return query.has('force') ? [fieldForbidden('force', 'may not be specified for non-apply patch')] : [];
}

function dryRunErrors(values: readonly string[]): readonly FieldError[] {
  const given = values.filter((value) => value !== '');
  return given.every((value) => value === 'All') ? [] : [fieldNotSupported('dryRun', given, ['All'])];
}

const DELETE_KIND = { group: '', version: 'v1', kind: 'DeleteOptions', schema: deleteOptionsSchema, builtIn: true };

/** Reads DeleteOptions from the body, or from the query if there is no body. Errors: ApiError 400, 415, 422. */
export async function readDeleteOptions(call: ResourceCall): Promise<DeleteOptions & { readonly isUnsafe: boolean }> {
  const object = await readBody(call, (body, maxValues) => sentOptions(call, body, maxValues));
  const isUnsafe =
    object[UNSAFE_OPTION] === true &&
    isAvailable(call.deps.features ?? BASELINE_FEATURES, { gate: 'AllowUnsafeMalformedObjectDeletion' });
  const { dryRun = [] } = object;
  const errors = [...dryRunErrors(dryRun), ...(isUnsafe ? unsafeErrors(call, object) : [])];
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors);
  const { gracePeriodSeconds, orphanDependents, propagationPolicy, preconditions } = object;
  return {
    context: call.context,
    isUnsafe,
    dryRun: dryRun.includes('All'),
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(orphanDependents === undefined ? {} : { orphanDependents }),
    // The registry rejects any other value.
    ...(propagationPolicy === undefined ? {} : { propagationPolicy: propagationPolicy as 'Background' }),
    ...(preconditions === undefined ? {} : { preconditions: whereSet(preconditions) }),
  };
}

type Options = Partial<Infer<typeof deleteOptionsSchema>>;

const UNSAFE_OPTION = 'ignoreStoreReadErrorWithClusterBreakingPotential';

function unsafeErrors({ context }: ResourceCall, options: Options): readonly FieldError[] {
  const problems = (['propagationPolicy', 'orphanDependents', 'gracePeriodSeconds', 'preconditions'] as const)
    .filter((name) => options[name] !== undefined)
    .map((name) => `cannot be set together with .${name}`);
  if (problems.length === 0 && context.info.verb === 'deletecollection')
    problems.push('is not allowed with DELETECOLLECTION, try again after removing the option');
  return problems.map((problem) => fieldInvalid(UNSAFE_OPTION, true, problem));
}

function* sentOptions(call: ResourceCall, body: Buffer, maxValues: number): Steps<Options> {
  if (body.length === 0) return fromQuery(call.context.query);
  const type = negotiateBody(call.headers['content-type'], true);
  // The shape is the same in every group and version, and clients name any of them. Source: meta/internalversion
  // addToGroupVersion.
  const wanted = { ...DELETE_KIND, ...groupVersionOf(yield* apiVersionIn(body, type, maxValues)) };
  yield;
  const options = applyFieldValidation(
    yield* decodeBody(body, type, wanted, maxValues),
    'Ignore',
    wanted,
    () => undefined,
  );
  call.context.audit?.requestObject(options);
  return options as Options;
}

/** Returns the group and version that a body names; those of core v1 when it names none, or when it cannot be read. */
function groupVersionOf(apiVersion: string): { readonly group: string; readonly version: string } {
  const parts = apiVersion.split('/');
  const [group, version] = parts.length === 1 ? ['', parts[0]] : parts;
  return parts.length > 2 || !version ? { group: '', version: 'v1' } : { group: group ?? '', version };
}

function* apiVersionIn(body: Buffer, type: BodyType, maxValues: number): Steps<string> {
  try {
    if (type === 'protobuf') return decodeEnvelope(body, () => deleteOptionsSchema, { maxValues }).apiVersion;
    return textAt((yield* parseBody(body, type, DELETE_KIND.kind, maxValues)).value, 'apiVersion');
  } catch (error) {
    // The next decoder reports the error.
    if (error instanceof ProtobufError || error instanceof ApiError) return '';
    throw error;
  }
}

function fromQuery(query: URLSearchParams): Options {
  const grace = integer(query, 'gracePeriodSeconds');
  const orphan = flag(query, 'orphanDependents');
  const policy = query.get('propagationPolicy');
  const uid = query.get('uid') ?? undefined;
  const resourceVersion = query.get('resourceVersion') ?? undefined;
  return {
    dryRun: query.getAll('dryRun'),
    [UNSAFE_OPTION]: flag(query, UNSAFE_OPTION),
    ...(grace === undefined ? {} : { gracePeriodSeconds: grace }),
    ...(orphan === undefined ? {} : { orphanDependents: orphan }),
    ...(policy === null ? {} : { propagationPolicy: policy }),
    ...((uid ?? resourceVersion) === undefined ? {} : { preconditions: { uid, resourceVersion } }),
  };
}

const whereSet = ({
  uid,
  resourceVersion,
}: NonNullable<Options['preconditions']>): NonNullable<DeleteOptions['preconditions']> => ({
  ...(uid === undefined ? {} : { uid }),
  ...(resourceVersion === undefined ? {} : { resourceVersion }),
});

/** Reports whether a body or patch makes its write conditional on a resourceVersion. */
export const hasResourceVersion = (body: Json): boolean => textAt(body, 'metadata', 'resourceVersion') !== '';

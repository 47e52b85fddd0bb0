import type { CustomResourceSubresourceScale } from '../api/apiextensions/crd-schema.ts';
import { type Scale, scale, scaleOf } from '../api/autoscaling/scale.ts';
import { badRequest, type FieldError, fieldInvalid, internalError } from '../errors.ts';
import type { ViewSubresource } from '../registry/subresource.ts';
import { copyJson } from '../scheme/defaults.ts';
import { goText } from '../scheme/go-text.ts';
import { at, isArray, isObject, type Json, type JsonObject, ownOf, setOwn, textAt } from '../scheme/json.ts';

/** A patch sees this number in place of absent replicas, so that one which does not set them can be rejected. */
const UNSET = -(2 ** 31);
const MOST = 2 ** 31 - 1;

/** Returns `/scale` of a version whose CRD names the fields with the replicas. Source: apiextensions ScaleREST. */
export function scaleSubresource(paths: CustomResourceSubresourceScale): ViewSubresource {
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = '' } = paths;
  const quotedPath = JSON.stringify(specReplicasPath);
  // The functions are given custom resources, which share only their metadata with a Scale.
  const numberAt = (object: unknown, path: string): number | undefined => {
    const found = at(object as JsonObject, ...namesIn(path));
    return typeof found === 'number' ? found : undefined;
  };
  const { view, ...subresource } = scaleOf(scale, {
    replicas: (object) => numberAt(object, specReplicasPath) ?? UNSET,
    setReplicas: (object, replicas) => setAt(object as JsonObject, namesIn(specReplicasPath), replicas),
    observed: (object) => numberAt(object, statusReplicasPath),
    selector: (object) => textAt(object as JsonObject, ...namesIn(labelSelectorPath)),
  });
  return {
    ...subresource,
    replicasAt: namesIn(specReplicasPath).join('.'),
    validateUpdate: (next) => scaleErrors(next, paths),
    view: {
      ...view,
      checkReadable: (parent) => {
        if (numberAt(parent, specReplicasPath) === undefined)
          throw internalError(`the spec replicas field ${quotedPath} does not exist`);
      },
      // Unlike with built-in kinds, the Scale is not validated: the custom resource is.
      write: (parent, body) => {
        const { spec, metadata } = body as Scale;
        if (spec.replicas === UNSET) throw badRequest(`the spec replicas field ${quotedPath} cannot be empty`);
        const next = copyJson(parent);
        setAt(next, namesIn(specReplicasPath), spec.replicas ?? 0);
        for (const name of ['uid', 'resourceVersion'] as const)
          if (metadata[name]) next.metadata = { ...next.metadata, [name]: metadata[name] };
        return next;
      },
    },
  };
}

/** Validates the fields that `/scale` reads. Source: apiextensions registry/customresource ValidateScaleSpec. */
export const scaleErrors = (object: JsonObject, paths: CustomResourceSubresourceScale): readonly FieldError[] => [
  ...replicaErrors(object, paths.specReplicasPath),
  ...scaleStatusErrors(object, paths),
];

/** Validates the fields that the status of `/scale` reads. */
export function scaleStatusErrors(object: JsonObject, paths: CustomResourceSubresourceScale): readonly FieldError[] {
  const { statusReplicasPath, labelSelectorPath: path } = paths;
  const problem = path === undefined ? undefined : accessProblem(object, path, 'string');
  return [
    ...replicaErrors(object, statusReplicasPath),
    ...(problem === undefined ? [] : [fieldInvalid(path ?? '', '', problem)]),
  ];
}

function replicaErrors(object: JsonObject, path: string): readonly FieldError[] {
  const problem = accessProblem(object, path, 'int64');
  if (problem !== undefined) return [fieldInvalid(path, 0, problem)];
  const found = at(object, ...namesIn(path));
  if (typeof found !== 'number' && typeof found !== 'bigint') return [];
  if (found < 0) return [fieldInvalid(path, found, 'should be a non-negative integer')];
  return found > MOST ? [fieldInvalid(path, found, `should be less than or equal to ${MOST}`)] : [];
}

/** Returns why the value at a path cannot be read as the Go type; undefined if it can or is absent. */
function accessProblem(object: JsonObject, path: string, wanted: string): string | undefined {
  const mismatch = (where: string, value: Json, type: string): string =>
    `${where} accessor error: ${value === null ? '<nil>' : goText(value)} is of the type ${goType(value)}, expected ${type}`;
  let found: Json | undefined = object;
  let walked = '';
  for (const name of namesIn(path)) {
    walked += `.${name}`;
    if (found === undefined || found === null) return undefined;
    if (!isObject(found)) return mismatch(walked, found, 'map[string]interface{}');
    found = ownOf(found, name);
  }
  return found === undefined || goType(found) === wanted ? undefined : mismatch(path, found, wanted);
}

function goType(value: Json): string {
  if (value === null) return '<nil>';
  if (typeof value === 'object') return isArray(value) ? '[]interface {}' : 'map[string]interface {}';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'string') return 'string';
  return typeof value === 'bigint' || Number.isSafeInteger(value) ? 'int64' : 'float64';
}

const namesIn = (path: string): readonly string[] => path.slice(1).split('.');

function setAt(object: JsonObject, [name = '', ...rest]: readonly string[], value: number): void {
  const inner = ownOf(object, name);
  const next = rest.length === 0 ? value : isObject(inner) ? inner : {};
  setOwn(object, name, next);
  if (isObject(next)) setAt(next, rest, value);
}

import type { Random } from '../../../base/random.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { Json, JsonObject } from '../../scheme/json.ts';
import type { AdmissionRequest } from '../plugin.ts';
import { requestNamespace, seenAs } from './matching.ts';

/** AdmissionReview of admission.k8s.io. Source: apiserver pkg/admission/plugin/webhook/request/admissionreview.go. */

const OPTIONS = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' } as const;

/**
 * Returns the request fields that a webhook receives, with the object taken from `seen`. Policies access them as
 * `request`.
 */
export async function requestFields(
  request: AdmissionRequest,
  seen: ResourceDefinition,
  random: Random,
): Promise<JsonObject> {
  const { definition, subresource, operation, dryRun, context } = request;
  const namespace = requestNamespace(request);
  const { user } = context;
  const kindOf = (resource: ResourceDefinition): JsonObject => {
    const { group, version, kind } = request.kind ?? resource;
    return { group, version, kind };
  };
  const resourceOf = ({ group, version, plural }: ResourceDefinition): JsonObject => ({
    group,
    version,
    resource: plural,
  });
  // The request for a collection has no name; `oldObject` has that of each item.
  const name = context.info.verb === 'deletecollection' ? '' : request.name || (request.object?.metadata?.name ?? '');
  return {
    uid: random.uuid(),
    kind: kindOf(seen),
    resource: resourceOf(seen),
    ...(subresource === '' ? {} : { subResource: subresource }),
    requestKind: kindOf(definition),
    requestResource: resourceOf(definition),
    ...(subresource === '' ? {} : { requestSubResource: subresource }),
    ...(name === '' ? {} : { name }),
    ...(namespace === '' ? {} : { namespace }),
    operation,
    userInfo: {
      username: user.name,
      ...(user.uid === '' ? {} : { uid: user.uid }),
      groups: [...user.groups],
      ...(Object.keys(user.extra).length === 0
        ? {}
        : { extra: Object.fromEntries(Object.entries(user.extra).map(([key, values]) => [key, [...values]])) }),
    },
    object: (await seenAs(request, request.object, { from: definition, to: seen })) ?? null,
    oldObject: (await seenAs(request, request.oldObject, { from: definition, to: seen })) ?? null,
    dryRun,
    options: operation === 'CONNECT' ? null : optionsOf(request, OPTIONS[operation]),
  };
}

/** Returns the client's CreateOptions, UpdateOptions or DeleteOptions. */
function optionsOf({ dryRun, deletion, context: { query } }: AdmissionRequest, kind: string): JsonObject {
  const options: Record<string, Json> = { kind, apiVersion: 'meta.k8s.io/v1' };
  const add = (name: string, value: Json | undefined): void => {
    if (value !== undefined && value !== null && value !== '') options[name] = value;
  };
  if (deletion !== undefined) {
    add('gracePeriodSeconds', deletion.gracePeriodSeconds);
    add('preconditions', deletion.preconditions && { ...deletion.preconditions });
    add('orphanDependents', deletion.orphanDependents);
    add('propagationPolicy', deletion.propagationPolicy);
  }
  if (dryRun) options['dryRun'] = ['All'];
  if (deletion === undefined) for (const name of ['fieldManager', 'fieldValidation']) add(name, query.get(name));
  return options;
}

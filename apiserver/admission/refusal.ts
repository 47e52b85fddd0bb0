import { type ApiError, forbidden } from '../errors.ts';
import type { AdmissionRequest } from './plugin.ts';

/** Returns a plugin's 403: `configmaps "x" is forbidden: why`. An unnamed object is called by its `generateName`. */
export function refused(request: AdmissionRequest, why: string): ApiError {
  const { definition, object } = request;
  const name = request.name || object?.metadata?.name || object?.metadata?.generateName || 'Unknown';
  return forbidden({ group: definition.group, resource: definition.plural }, name, why);
}

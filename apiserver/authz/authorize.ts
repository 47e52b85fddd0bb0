import type { AuditTrail, RequestInfo, UserInfo } from '../request.ts';
import type { AccessAttributes, Authorizer } from './authorizer.ts';
import { denial } from './denial.ts';

/** Authorizes a request and records the decision in `audit`. Errors: ApiError 403. */
export async function authorize(
  authorizer: Authorizer,
  info: RequestInfo,
  user: UserInfo,
  audit?: AuditTrail,
): Promise<void> {
  const attributes = attributesOf(info, user);
  const { decision, reason } = await authorizer.authorize(attributes);
  audit?.annotate('authorization.k8s.io/decision', decision === 'allow' ? 'allow' : 'forbid');
  audit?.annotate('authorization.k8s.io/reason', reason);
  if (decision !== 'allow') throw denial(attributes, reason);
}

/** Returns the attributes that authorizers see of a request. */
export function attributesOf(info: RequestInfo, user: UserInfo): AccessAttributes {
  const { verb, namespace, group, version, resource, subresource, name, path, isResourceRequest } = info;
  return {
    user,
    verb,
    resourceRequest: isResourceRequest,
    namespace,
    group,
    version,
    resource,
    subresource,
    name,
    path: isResourceRequest ? '' : path,
    fieldSelector: info.fieldSelector,
    labelSelector: info.labelSelector,
  };
}

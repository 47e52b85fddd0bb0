import { type KubeClient, successOf } from '../../kube-client/client.ts';
import { isAllowed, type ResourceRight } from '../../kube-client/permission.ts';

/** Returns `isAllowed` for the time of one request, in which it asks about each right once. */
export function rightsOf(api: KubeClient): (right: ResourceRight) => Promise<boolean> {
  const known = new Map<string, Promise<boolean>>();
  return (right) => {
    const id = JSON.stringify(right);
    const allowed = known.get(id) ?? isAllowed(api, right);
    known.set(id, allowed);
    return allowed;
  };
}

/** Returns the user's name in the cluster. Errors: StatusError 401 if the user is not authenticated. */
export async function userName(api: KubeClient): Promise<string> {
  const answer = await api.send({
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
    repeatable: true,
  });
  const { status } = successOf(answer) as {
    readonly status?: { readonly userInfo?: { readonly username?: string } };
  };
  return status?.userInfo?.username ?? '';
}

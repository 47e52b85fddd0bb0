import { type KubeClient, successOf } from '../../kube-client/client.ts';

/** The target of a permission: one path of the API server, or everything. */
export type Right = { readonly get: string } | 'everything';

/**
 * Reports whether the user has a right, for actions that the console performs without an API server.
 * Errors: StatusError.
 */
export async function isAllowed(api: KubeClient, right: Right): Promise<boolean> {
  const spec =
    right === 'everything'
      ? { resourceAttributes: { verb: '*', group: '*', version: '*', resource: '*' } }
      : { nonResourceAttributes: { verb: 'get', path: right.get } };
  const answer = await api.send({
    method: 'POST',
    path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
    body: { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec },
    repeatable: true,
  });
  const { status } = successOf(answer) as { readonly status?: { readonly allowed?: boolean } };
  return status?.allowed === true;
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

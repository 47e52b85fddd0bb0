import { type KubeClient, successOf } from './client.ts';

/** A permission for objects. An empty or absent namespace or name means all. */
export interface ResourceRight {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
}

/** Asks the cluster whether the client's user has a permission, for objects or for a path. Errors: StatusError. */
export async function isAllowed(
  api: KubeClient,
  right: ResourceRight | { readonly verb: string; readonly path: string },
): Promise<boolean> {
  const spec = 'path' in right ? { nonResourceAttributes: right } : { resourceAttributes: right };
  const answer = await api.send({
    method: 'POST',
    path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
    body: { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec },
    repeatable: true,
  });
  const { status } = successOf(answer) as { readonly status?: { readonly allowed?: boolean } };
  return status?.allowed === true;
}

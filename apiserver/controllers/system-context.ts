import { Cancellation } from '../../base/cancel.ts';
import type { RequestContext } from '../request.ts';

/** The field manager names of the components that do not use the controller manager's. */
const PROGRAMS: Readonly<Record<string, string>> = { 'default-scheduler': 'kube-scheduler', kubelet: 'kubelet' };

/**
 * Returns the request context of a controller. It uses the controller's own service account, so that admission treats
 * it like kube-controller-manager. Authorization belongs to the HTTP server and does not apply.
 */
export function systemContext(component: string): RequestContext {
  const namespace = 'kube-system';
  return {
    info: {
      isResourceRequest: true,
      path: '',
      verb: 'create',
      apiPrefix: '',
      group: '',
      version: '',
      namespace: '',
      resource: '',
      subresource: '',
      name: '',
      parts: [],
      fieldSelector: '',
      labelSelector: '',
    },
    user: {
      name: `system:serviceaccount:${namespace}:${component}`,
      uid: '',
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
      extra: {},
    },
    query: new URLSearchParams(),
    userAgent: PROGRAMS[component] ?? 'kube-controller-manager',
    auditId: '',
    isInternal: true,
    signal: new Cancellation(),
    warn: () => undefined,
  };
}

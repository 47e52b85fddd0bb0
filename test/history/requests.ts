import type { Body } from './kit.ts';

export const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
export const RBAC = 'rbac.authorization.k8s.io';
/** Returns the path of a collection of the core group. */
export const core = (namespace: string, plural: string): string => `/api/v1/namespaces/${namespace}/${plural}`;
/** Returns the path of a collection of the group `apps`. */
export const apps = (namespace: string, plural: string): string => `/apis/apps/v1/namespaces/${namespace}/${plural}`;
/** Returns owner references that name an object. */
export const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: Body) => [{ apiVersion, kind, name, uid }];
/** Returns the objects of a report as `resource/name`. */
export const names = ({ objects }: Body): readonly string[] =>
  objects.map(({ resource, name }: Body) => `${resource}/${name}`);
/** Returns the lines of an undelete, sorted and without the objects that exist. */
export const changed = (lines: readonly string[]) => lines.filter((line) => !line.endsWith(' exists')).toSorted();

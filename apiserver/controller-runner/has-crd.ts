import type { ObjectCalls } from './object-calls.ts';

const CRDS = { group: 'apiextensions.k8s.io', version: 'v1', plural: 'customresourcedefinitions' };

/** See `ApiClient.hasCrd`. */
export const hasCrd = async (calls: Pick<ObjectCalls, 'live'>, name: string): Promise<boolean> =>
  (await calls.live({ resource: CRDS, namespace: '', name })) !== undefined;

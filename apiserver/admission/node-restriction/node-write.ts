import type { AdmissionRequest } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';

/** One write by a kubelet. */
export interface NodeWrite extends Pick<AdmissionServices, 'objects' | 'authorizer'> {
  /** The name of the kubelet's Node. */
  readonly node: string;
  readonly request: AdmissionRequest;
}

/** Returns the reason for rejecting a write, or undefined to allow it. Errors: ApiError 404 for a missing object. */
export type Restriction = (write: NodeWrite) => string | undefined | Promise<string | undefined>;

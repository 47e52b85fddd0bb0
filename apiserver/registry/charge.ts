import type { KubeObject } from '../scheme/json.ts';

/** What a write takes from the ResourceQuotas of its namespace. Admission decides that, and the registry stores it. */
export interface Charge {
  /** Reports whether the write is subject to a quota. */
  concerns(quota: KubeObject): boolean;
  /** Reports whether the quota's controller is about to count a usage that the write needs. */
  awaits(quota: KubeObject): boolean;
  /** Returns a copy of the quota that includes the write, or undefined if it takes nothing. Errors: ApiError 403. */
  addTo(quota: KubeObject): KubeObject | undefined;
}

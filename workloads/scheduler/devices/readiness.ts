import type { ResourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';

/** A Pod's wait for the binding conditions of its devices. */
export interface DeviceWait {
  readonly leftMs: number;
  /** The message for the Pod when no time is left. */
  readonly failure: string;
}

/** Returns the wait that ends first, or undefined if all allocated devices are ready. */
export function deviceWaitOf(claims: readonly ResourceClaim[], tools: Tools): DeviceWait | undefined {
  if (!isAvailable(tools.features, { gate: 'DRADeviceBindingConditions' })) return undefined;
  return claims.flatMap((claim) => waitsOf(claim, tools)).sort((a, b) => a.leftMs - b.leftMs)[0];
}

function waitsOf({ metadata, status: { allocation, devices } }: ResourceClaim, tools: Tools): readonly DeviceWait[] {
  return (allocation?.devices.results ?? []).flatMap((result) => {
    const { driver, pool, device, shareID, bindingConditions = [], bindingFailureConditions = [] } = result;
    const reported = devices?.find(
      (one) => one.driver === driver && one.pool === pool && one.device === device && one.shareID === shareID,
    );
    const met = reported?.conditions?.filter(({ status }) => status === 'True') ?? [];
    const failed = met.find(({ type }) => bindingFailureConditions.includes(type));
    if (failed === undefined && bindingConditions.every((type) => met.some((one) => one.type === type))) return [];
    // An allocation cannot be changed, so one without a time counts from the creation of its claim.
    const ageMs = tools.ageMs({ metadata }, allocation?.allocationTimestamp ?? metadata.creationTimestamp);
    if (failed === undefined)
      return {
        leftMs: WORKLOAD_LIMITS.deviceBindingMs - ageMs,
        failure: `device binding timeout: claim=${metadata.name}`,
      };
    const cause = `reason=${failed.reason}, message=${JSON.stringify(failed.message)}`;
    return {
      leftMs: WORKLOAD_LIMITS.failedBindingMs - ageMs,
      failure: `device binding failed: claim=${metadata.name}, ${cause}`,
    };
  });
}

import { boolOf } from '../flag.ts';
import type { Settings } from '../settings.ts';
import { invalidValue, type UsageError } from '../usage-error.ts';

/** The implemented gates. Each is an alias of an older flag. */
export const SERVED_GATES: readonly string[] = ['CompactHashCheck', 'InitialCorruptCheck', 'LeaseCheckpoint'];

/**
 * The gates of etcd 3.6 and 3.7. Only `SERVED_GATES` have an effect;
 * docs/reference/member-flags.md explains why.
 */
export const MEMBER_GATES: readonly string[] = [
  'CompactHashCheck',
  'FastLeaseKeepAlive',
  'InitialCorruptCheck',
  'LeaseCheckpoint',
  'LeaseCheckpointPersist',
  'PriorityRequest',
  'SetMemberLocalAddr',
  'StopGRPCServiceOnDefrag',
  'TxnModeWriteWithSharedBuffer',
];

/** These, and the groups of Kubernetes' library. */
export const FEATURE_GATES: readonly string[] = ['AllAlpha', 'AllBeta', ...MEMBER_GATES];

/** Returns the gates that --feature-gates enables. Errors: UsageError for an unknown gate or a non-boolean value. */
export function enabledFeatureGates(settings: Settings): readonly string[] {
  const pairs = settings.get('feature-gates').flatMap((pair) => {
    const [name = '', value] = pair.split('=').map((part) => part.trim());
    // In the other modes, the API server checks the remaining names.
    if (settings.mode !== 'member' && !FEATURE_GATES.includes(name)) return [];
    if (!FEATURE_GATES.includes(name)) throw invalid(pair, `unrecognized feature gate: ${name}`);
    if (value === undefined) throw invalid(pair, `missing bool value for feature gate ${name}`);
    const enabled = boolOf(value);
    if (enabled === undefined) throw invalid(pair, `"${value}" is not true or false`);
    return [[name, enabled] as const];
  });
  return [...new Map(pairs)].flatMap(([name, enabled]) => (enabled ? [name] : []));
}

function invalid(pair: string, why: string): UsageError {
  return invalidValue('feature-gates', pair, why);
}

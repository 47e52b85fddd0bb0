import { boolOf, type FlagReader } from '../flag.ts';
import { UsageError } from '../usage-error.ts';

/** The implemented gates. Each is an alias of an older flag. */
export const SERVED_GATES: readonly string[] = ['CompactHashCheck', 'InitialCorruptCheck'];

/**
 * The gates of etcd 3.6 and 3.7, and the groups of Kubernetes' library. Only `SERVED_GATES` have an effect;
 * docs/operating/flags.md explains why.
 */
export const FEATURE_GATES: readonly string[] = [
  'AllAlpha',
  'AllBeta',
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

/** Returns the gates that --feature-gates enables. Errors: UsageError for an unknown gate or a non-boolean value. */
export function enabledFeatureGates(flags: FlagReader): readonly string[] {
  return flags.list('feature-gates').flatMap((pair) => {
    const [name = '', value] = pair.split('=').map((part) => part.trim());
    if (!FEATURE_GATES.includes(name)) throw invalid(pair, `unrecognized feature gate: ${name}`);
    if (value === undefined) throw invalid(pair, `missing bool value for feature gate ${name}`);
    const enabled = boolOf(value);
    if (enabled === undefined) throw invalid(pair, `"${value}" is not true or false`);
    return enabled ? [name] : [];
  });
}

function invalid(pair: string, why: string): UsageError {
  return new UsageError(`invalid value "${pair}" for --feature-gates: ${why}`);
}

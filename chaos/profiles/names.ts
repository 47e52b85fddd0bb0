/** The names of all profiles. A seed draws from this list, so its order must not change. */
export const PROFILE_NAMES = [
  'mixed',
  'alone',
  'api-servers',
  'blackouts',
  'deposed',
  'emptied-disks',
  'far-apart',
  'figure-eight',
  'leases',
  'members',
  'minority',
  'reconfigured',
  'rot',
  'slow-disks',
  'slow-watchers',
  'snapshots',
  'failover',
  'archive',
  'archive-leaders',
  'workloads',
  'life',
  'degraded-master',
  'degraded-masters',
  'archive-lifecycle',
  'takeover',
  'silent-master',
  'name-service',
  'declared',
  'sequences',
  'repairs',
  'firewalls',
  'stale-containers',
  'stale-schemas',
  'stale-quotas',
  'stale-status',
] as const;

export type ProfileName = (typeof PROFILE_NAMES)[number];

/** Returns the name if a profile has it, otherwise undefined. */
export function profileNamed(name: string): ProfileName | undefined {
  return PROFILE_NAMES.find((known) => known === name);
}

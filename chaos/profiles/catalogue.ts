import { alone } from './alone.ts';
import { apiServers } from './api-servers.ts';
import { archive, archiveLeaders, archiveLifecycle } from './archive.ts';
import { blackouts } from './blackouts.ts';
import { declared, sequences } from './declared.ts';
import { degradedMaster, degradedMasters, silentMaster } from './degraded-masters.ts';
import { deposed } from './deposed.ts';
import { emptiedDisks } from './emptied-disks.ts';
import { failover } from './failover.ts';
import { farApart } from './far-apart.ts';
import { figureEight } from './figure-eight.ts';
import { firewalls } from './firewalls.ts';
import { leases } from './leases.ts';
import { life } from './life.ts';
import { members } from './members.ts';
import { minority } from './minority.ts';
import { nameService } from './name-service.ts';
import type { ProfileName } from './names.ts';
import type { Profile } from './profile.ts';
import { reconfigured } from './reconfigured.ts';
import { repairs } from './repairs.ts';
import { rot } from './rot.ts';
import { slowDisks } from './slow-disks.ts';
import { slowWatchers } from './slow-watchers.ts';
import { snapshots } from './snapshots.ts';
import { takeover } from './takeover.ts';
import { staleContainers, staleQuotas, staleSchemas, staleStatus } from './valid-writes.ts';
import { workloads } from './workloads.ts';

/** All profiles by name; `mixed` is entirely random. */
export const PROFILES = {
  mixed: { story: 'a random mix of faults', plan: {} },
  alone,
  'api-servers': apiServers,
  archive,
  'archive-leaders': archiveLeaders,
  'archive-lifecycle': archiveLifecycle,
  blackouts,
  declared,
  sequences,
  deposed,
  'emptied-disks': emptiedDisks,
  failover,
  'far-apart': farApart,
  'figure-eight': figureEight,
  firewalls,
  leases,
  life,
  members,
  minority,
  'name-service': nameService,
  reconfigured,
  repairs,
  rot,
  'degraded-master': degradedMaster,
  'degraded-masters': degradedMasters,
  'silent-master': silentMaster,
  'slow-disks': slowDisks,
  'slow-watchers': slowWatchers,
  snapshots,
  'stale-containers': staleContainers,
  'stale-quotas': staleQuotas,
  'stale-schemas': staleSchemas,
  'stale-status': staleStatus,
  takeover,
  workloads,
} as const satisfies Record<ProfileName, Profile>;

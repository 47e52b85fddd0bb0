import { ApiServers, type SetUp } from '../sim/api-servers/guest.ts';
import { containers } from '../sim/api-servers/valid-writes/containers.ts';
import { quotas } from '../sim/api-servers/valid-writes/quotas.ts';
import { schemas } from '../sim/api-servers/valid-writes/schemas.ts';
import { validWrites } from '../sim/api-servers/valid-writes/setup.ts';
import { statusUpdates } from '../sim/api-servers/valid-writes/status-updates.ts';
import { apiServers } from './api-servers.ts';
import type { Profile } from './profile.ts';

const profileOf = (story: string, setUp: SetUp, plan: Profile['plan'] = {}): Profile => ({
  story: `${story}, on lagging API servers with slow webhooks`,
  plan: { ...apiServers.plan, durationMs: 40_000, faultPauseMs: 12_000, comparesEvery: 50, ...plan },
  guest: (world, prng) => new ApiServers(world, prng, setUp),
});

/** No object outlives its CRD or its namespace. */
export const staleContainers = profileOf('CRDs and namespaces that come and go during writes', validWrites(containers));

/** No acknowledged field is lost. */
export const staleSchemas = profileOf('a CRD that changes during writes', validWrites(schemas));

/** No quota is exceeded. */
export const staleQuotas = profileOf('writes that compete for changing quotas', validWrites(quotas));

/** A status update repeats no request. Members have no faults, because a server could then miss more than a status. */
export const staleStatus = profileOf(
  'status updates of a CRD, a namespace and a quota during writes',
  validWrites(statusUpdates, { isLossless: true }),
  { faults: [], durationMs: 20_000 },
);

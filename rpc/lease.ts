import type { KvClient } from '../client/kv-client.ts';
import { LeaseService } from '../proto/gen/etcd.ts';
import { bidi, type MethodHandler, unary } from './service.ts';

/** etcdserverpb.Lease. */
export function leaseService(kv: KvClient): readonly MethodHandler[] {
  return [
    unary(LeaseService.LeaseGrant, (request, context) => kv.leaseGrant(request, context)),
    unary(LeaseService.LeaseRevoke, (request, context) => kv.leaseRevoke(request, context)),
    unary(LeaseService.LeaseTimeToLive, (request, context) => kv.leaseTimeToLive(request, context)),
    unary(LeaseService.LeaseLeases, (_request, context) => kv.leaseLeases(context)),
    // Renewals are handled in order. A missing lease gets TTL 0, and any error ends the stream.
    bidi(LeaseService.LeaseKeepAlive, async (requests, responses, context) => {
      // Omit the signal: a cancelled renewal is harmless and finishes quickly.
      const { credentials } = context;
      const options = credentials === undefined ? undefined : { credentials };
      for await (const { ID } of requests) {
        await responses.write(await kv.leaseKeepAlive(ID, options));
      }
    }),
  ];
}

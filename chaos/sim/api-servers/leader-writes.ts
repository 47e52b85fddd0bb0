import { leaderKey, type Presence } from '../../../apiserver/controller-runner/leadership.ts';
import { utf8Text } from '../../../base/bytes.ts';
import type { Prng } from '../../../base/prng.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { Violations } from '../../checkers/operation.ts';
import type { RevisionLog } from '../../checkers/revision-log.ts';
import { replaceMethods } from './unsure-store.ts';

/** The longest time until a standby wrongly concludes that the leader has exited. */
const FALSE_EXIT_MS = 30_000;

/** Checks that only the leader's controllers write. The simulated user deletes Pods, and writes them in no other way. */
export class LeaderWrites {
  readonly #writes = new Map<number, { readonly server: string; readonly key: string }>();

  /** Returns a client that notes the Pods that `server` writes. */
  observe(kv: KvClient, server: string): KvClient {
    const txn: KvClient['txn'] = async (request, options) => {
      const response = await kv.txn(request, options);
      const operation = request.success[0]?.request;
      if (!response.succeeded || operation?.case !== 'requestPut') return response;
      const { key, value } = operation.requestPut;
      if (key.startsWith('/registry/pods/') && !utf8Text(value).includes('"deletionTimestamp"'))
        this.#writes.set(response.header?.revision ?? 0, { server, key });
      return response;
    };
    return replaceMethods(kv, { txn });
  }

  /** Returns the first write of a server that did not hold the leader's key at that revision. */
  check(log: RevisionLog): Violations {
    let leader: string | undefined;
    for (let revision = 1; this.#writes.size > 0 && revision <= log.last; revision++) {
      for (const { key, value } of log.changesAt(revision) ?? []) if (key === leaderKey('/registry')) leader = value;
      const write = this.#writes.get(revision);
      if (write !== undefined && !leader?.startsWith(`${write.server}-`))
        return [`controllers: ${write.server} wrote ${write.key} at revision ${revision} without the leadership`];
    }
    return [];
  }
}

/** Returns a presence that reports the exit of a running leader while `isFaulty`, as a firewall's resets do. */
export const createFalsePresence = (
  server: string,
  { prng, clock, isFaulty }: { readonly prng: Prng; readonly clock: Clock; readonly isFaulty: () => boolean },
): Presence => ({
  address: server,
  waitForExit: (_, signal) =>
    sleep(clock, prng.unit() * FALSE_EXIT_MS, signal).then(() => !signal.aborted && isFaulty()),
});

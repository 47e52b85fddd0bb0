import { isLoopback } from '../../../config/member/exposure.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import type { EmptyMachine, MachineState } from './discovery.ts';

/** The verified state of the machine at a URL, with this machine's address on the route to it; or why there is none. */
export type ObservedMachine =
  | (MachineState & { readonly localAddress: string })
  | { readonly type: 'unknown' | 'rejected'; readonly reason: string };

/** The environment of an empty machine. */
export interface FormationIo {
  readonly clock: Clock;
  /** Asks the machine at a URL, which may be this one, within a deadline. Never fails. */
  readonly exchange: (url: string) => Promise<ObservedMachine>;
  readonly print: (line: string) => void;
}

/** How an empty machine starts, and the address at which the others reach it. */
export type Formation =
  | { readonly action: 'found'; readonly address: string }
  | { readonly action: 'join'; readonly address: string; readonly urls: readonly string[]; readonly caHash: string };

type Round = readonly (ObservedMachine & { readonly url: string })[];

/**
 * Waits until an empty machine can join a listed master, or may found the cluster. Only the first of the list founds,
 * and only when every other one has proved that it is empty: an unreachable machine may have the cluster's data. The
 * caller stops reporting `self` before it acts on the result. Errors: ExitError.
 */
export async function decideFormation(self: EmptyMachine, { clock, exchange, print }: FormationIo): Promise<Formation> {
  const startMs = clock.nowMs();
  let unrejectedMs = startMs;
  let printed = { awaited: '', atMs: startMs };
  for (let previous = ''; ; await sleep(clock, MASTER_LIMITS.discoveryMs)) {
    const round = await Promise.all(self.urls.map(async (url) => ({ ...(await exchange(url)), url })));
    const address = ownAddress(self, round);
    const masters = round.filter((each) => each.type === 'master');
    if (masters[0] !== undefined)
      return { action: 'join', address, urls: masters.map(({ url }) => url), caHash: masters[0].caHash };
    const awaited = awaitedIn(self, round);
    // The same processes were empty in two rounds, so all were empty at one moment between them.
    if (awaited === undefined && instancesIn(round).join() === previous) return { action: 'found', address };
    previous = instancesIn(round).join();
    if (awaited === undefined) continue;
    const nowMs = clock.nowMs();
    // A founder rejects the token until it has registered it.
    if (!round.some(({ type }) => type === 'rejected')) unrejectedMs = nowMs;
    if (nowMs - unrejectedMs > MASTER_LIMITS.reachMs || nowMs - startMs > MASTER_LIMITS.formationMs)
      throw createFailure(`cannot join: gave up waiting for ${awaited}`, {
        action: nowMs > unrejectedMs ? 'rejoin' : undefined,
      });
    if (awaited === printed.awaited && nowMs - printed.atMs < MASTER_LIMITS.reachMs) continue;
    print(`waiting for ${awaited}`);
    printed = { awaited, atMs: nowMs };
  }
}

/** Returns what keeps this machine from founding the cluster, if anything does. */
function awaitedIn(self: EmptyMachine, round: Round): string | undefined {
  const instances = instancesIn(round);
  const obstacles = round.flatMap((each, i) => {
    if (each.type !== 'blank') return 'reason' in each ? `${each.url} (${each.reason})` : [];
    if (each.urls.join() !== self.urls.join()) return `${each.url} (its --join differs: ${each.urls.join()})`;
    const first = instances.indexOf(each.instance);
    return first === i ? [] : `${each.url} (it is the same machine as ${self.urls[first]})`;
  });
  if (obstacles.length > 0)
    return `${obstacles.join(', ')}; this machine starts when a machine in --join is a master with a quorum, or none has data`;
  // A single URL may be that of a balancer, which leads here while the masters are down.
  if (round.length === 1) return `a master at ${self.urls[0]}, which has no data; start a sole master with --init`;
  return instances[0] === self.instance ? undefined : `${self.urls[0]} to create the cluster`;
}

const instancesIn = (round: Round): readonly string[] =>
  round.map((each) => (each.type === 'blank' ? each.instance : ''));

/** Prefers the listed address. A machine's own name often resolves to a loopback address, which no other can use. */
function ownAddress(self: EmptyMachine, round: Round): string {
  const own = round.filter((each) => each.type === 'blank' && each.instance === self.instance);
  const addresses = [...own, ...round].flatMap((each) => ('localAddress' in each ? each.localAddress : []));
  return addresses.find((address) => !isLoopback(address)) ?? addresses[0] ?? '';
}

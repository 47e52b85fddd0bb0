import { StoreError } from '../../../base/store-error.ts';
import type { GrpcClient } from '../../../etcd-client/grpc-client.ts';
import type { CallOptions, WatchStream } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import { localAuth } from '../../../member/auth/local-auth.ts';
import { deadlineOf, withDeadline } from '../../../member/clients/deadline.ts';
import { TakeoverPhase } from '../../../proto/gen/command.ts';
import type { Etcd } from '../../../takeover/etcd.ts';
import { recordRun } from '../recorder.ts';
import { type ActiveRun, SimMember, type SimProcess } from '../sim-member.ts';
import type { World } from '../world.ts';

/** No fault or delay lasts longer. */
export const LONGEST_FAULT_MS = 4000;

/**
 * A store of one member in the role of etcd, whose CORRUPT alarm it shares. Its revisions go to the world's log, so the
 * checkers see if the two stores have two histories. Faults strike at the calls to it.
 */
export class SimEtcd {
  readonly machine: SimMember;
  readonly #world: World;
  isDisturbed = true;

  constructor(world: World) {
    const { clock, network, prng } = world;
    const peerUrls = ['http://etcd:2380'];
    this.#world = world;
    this.machine = new SimMember({
      config: {
        name: 'etcd',
        dataDir: '/etcd',
        listenPeerAddresses: [],
        advertisePeerUrls: peerUrls,
        advertiseClientUrls: [],
        initialCluster: [{ name: 'etcd', peerUrls }],
        initialClusterState: 'new',
        initialClusterToken: 'etcd',
        serverVersion: '3.6.0',
        limits: { foundingListenMs: 0 },
      },
      clock,
      network,
      prng,
      onEvent: () => undefined,
      onChange: () => undefined,
      onStarted: (machine, run) => void recordRun(world, machine, run),
      onStartFailed: (_machine, _run, error) => world.violations.push(`etcd could not start: ${error}`),
    });
  }

  /** Returns a process's clients. */
  connect(from: SimProcess): Etcd {
    return { cluster: this.#client(from, { isProtocol: false }), members: [this.#client(from, { isProtocol: true })] };
  }

  #client(from: SimProcess, { isProtocol }: { readonly isProtocol: boolean }): GrpcClient {
    const call = (method: string, args: readonly unknown[]): unknown => {
      if (method === 'watch') return this.#watch(from);
      if (method === 'snapshot') return this.#snapshot(from);
      const answer = this.#exchange(from, isProtocol ? method : undefined, async ({ client, member }) =>
        method === 'call'
          ? localAuth(member).authStatus()
          : Reflect.apply(Reflect.get(client, method), client, args.slice(0, -1)),
      );
      return withDeadline(from.clock, deadlineOf(from.clock, args.at(-1) as CallOptions, 60_000), answer);
    };
    return new Proxy({} as GrpcClient, {
      get: (_, method: string) => (method === 'then' ? undefined : (...args: readonly unknown[]) => call(method, args)),
    });
  }

  #watch(from: SimProcess): Pick<WatchStream, 'create' | 'next' | 'close'> {
    const run = this.machine.running;
    const stream = run?.client.watch();
    return {
      create: (request) => stream?.create(request),
      close: () => stream?.close(),
      next: async () => {
        const responses = await Promise.race([stream?.next(), run?.died]);
        await sleep(from.clock, 100 * this.#world.prng.unit() ** 2);
        return responses;
      },
    };
  }

  async *#snapshot(from: SimProcess): AsyncGenerator<unknown> {
    yield* await this.#exchange(from, 'snapshot', async ({ client }) => {
      const pieces = [];
      for await (const piece of client.snapshot()) pieces.push(piece);
      return pieces;
    });
  }

  /** A request that was sent arrives even if its sender has died or given up. */
  async #exchange<T>(from: SimProcess, step: string | undefined, serve: (run: ActiveRun) => Promise<T>): Promise<T> {
    await sleep(from.clock, 0);
    await this.#world.clock.sleep(this.#disturb(from, step && `the request of ${step}`));
    const run = this.machine.running;
    const lost = (): Promise<never> => Promise.reject(new StoreError('TIMEOUT_CONNECTION_LOST'));
    const answer = run === undefined ? lost() : Promise.race([serve(run), run.died.then(lost)]);
    return answer.finally(() => sleep(from.clock, this.#disturb(from, step && `the response to ${step}`)));
  }

  /** May inject a fault at a step of the protocol. Returns the delay of the step's message. */
  #disturb({ machine, run }: SimProcess, step: string | undefined): number {
    const { prng, clock, network, members } = this.#world;
    const isDelicate = run.member === undefined || run.member.machine.takeover.phase === TakeoverPhase.SWITCHING;
    if (step === undefined || !this.isDisturbed || !prng.chance(isDelicate ? 0.06 : 0.01)) return 5 * prng.unit();
    const fault = prng.pick(['delay', 'delay', 'kill', 'pause', 'isolate', 'blackout', 'kill etcd'] as const);
    const victim = prng.chance(0.7) ? machine : prng.pick(members);
    const forMs = LONGEST_FAULT_MS * prng.unit();
    this.#world.noteFault(`${fault} (${victim.name}) at ${step} of ${machine.name}`);
    if (fault === 'delay') return forMs;
    // The fault may also strike while the step that follows is being committed.
    clock.after(15 * prng.unit(), () => {
      if (fault === 'kill') victim.crash('process');
      if (fault === 'pause') victim.pause();
      if (fault === 'isolate')
        network.partition(
          [victim.name],
          members.flatMap((each) => (each === victim ? [] : each.name)),
        );
      if (fault === 'blackout') for (const each of members) each.crash('power');
      if (fault === 'kill etcd') this.machine.crash('power');
      clock.after(forMs, () => {
        this.#world.heal();
        this.machine.start();
      });
    });
    return 5 * prng.unit();
  }
}

import { Prng } from '../../../base/prng.ts';
import type { Violations } from '../../checkers/operation.ts';
import type { ClientTime } from '../../kubernetes/time.ts';
import type { ClusterUnderTest, ClusterWorkload } from '../../kubernetes/workload.ts';
import type { SimClock } from '../clock.ts';
import type { Guest } from '../guest.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import { type ServerVariant, type SimApiServer, startApiServer } from './server.ts';
import { SimTransport, type Station } from './transport.ts';

/** The interval between checks of which processes are running. */
const PROBE_MS = 20;

/** The clients of a run, and how its API servers differ from the usual ones. */
interface Setup extends ServerVariant {
  readonly workloads: readonly ClusterWorkload[];
  /** Returns the violations that are no workload's. */
  readonly check?: () => Violations;
}

export type SetUp = (world: World, cluster: ClusterUnderTest, seed: number) => Setup;

/**
 * An API server with its controllers on each of the first members, and their clients.
 * Each server shares the process of its member, as in `keelson server`, and so crashes, pauses and is partitioned
 * together with it.
 */
export class ApiServers implements Guest {
  readonly #world: World;
  readonly #prng: Prng;
  readonly #servers = new Map<string, SimApiServer>();
  readonly #homes: readonly SimMember[];
  readonly #cluster: ClusterUnderTest;
  readonly #setup: Setup;
  readonly #over = new AbortController();
  readonly #running: Promise<unknown>;
  #isClosed = false;

  constructor(world: World, prng: Prng, setUp: SetUp) {
    this.#world = world;
    this.#prng = prng;
    this.#homes = world.members.slice(0, 3);
    const { clock } = world;
    const random = new Prng(prng.uint32());
    this.#cluster = {
      members: [],
      apiservers: this.#homes.map(({ name }) => `https://${name}`),
      credentials: undefined,
      time: timeOf(clock),
      connect: () => new SimTransport(clock, new Prng(random.uint32()), (address) => this.#stationAt(address)),
    };
    this.#setup = setUp(world, this.#cluster, prng.uint32() % 1_000_000);
    this.#keepServers();
    this.#running = Promise.all(
      this.#setup.workloads.map((workload) => workload.run(this.#cluster, this.#over.signal)),
    );
    this.#running.catch((error: unknown) => {
      world.violations.push(`a workload broke: ${error instanceof Error ? error.stack : String(error)}`);
    });
  }

  async finish(): Promise<Violations> {
    this.#over.abort();
    await this.#running;
    const violations: string[] = [];
    for (const workload of this.#setup.workloads) {
      const found = await workload.check(this.#cluster);
      violations.push(...found.map((text) => `${workload.name}: ${text}`));
      const { operations, acknowledged, unknown } = workload.count();
      this.#world.note(() => `${workload.name}: ${operations} calls, ${acknowledged} answered, ${unknown} unknown`);
    }
    this.#isClosed = true;
    await Promise.all([...this.#servers.values()].filter(({ run }) => !run.isOver).map(stop));
    return [...(this.#setup.check?.() ?? []), ...violations];
  }

  /** Starts an API server whenever the process of its member has begun. */
  #keepServers(): void {
    if (this.#isClosed || this.#world.isStopped) return;
    for (const member of this.#homes) {
      const run = member.running;
      if (run === undefined || this.#servers.get(member.name)?.run === run) continue;
      const prng = new Prng(this.#prng.uint32());
      const server = startApiServer(member, run, prng, {
        variant: this.#setup,
        isFaulty: () => !this.#world.isOver,
        onLog: (name, message, fields) => this.#world.note(() => `${name}: API server: ${message} ${errorIn(fields)}`),
      });
      this.#servers.set(member.name, server);
    }
    this.#world.clock.after(PROBE_MS, () => this.#keepServers());
  }

  #stationAt(address: string): Station | undefined {
    const member = this.#homes.find(({ name }) => name === address);
    return member === undefined ? undefined : { member, server: this.#servers.get(address) };
  }
}

async function stop({ core }: SimApiServer): Promise<void> {
  core.stop();
  await core.close();
}

/** Returns a client's time source. Its timestamps are unique, because checkers derive the order of events from them. */
function timeOf(clock: SimClock): ClientTime {
  let lastMs = 0;
  return {
    nowMs: () => {
      lastMs = Math.max(lastMs + 1e-6, clock.nowMs());
      return lastMs;
    },
    wallMs: () => clock.wallMs(),
    sleep: (delayMs) => clock.sleep(delayMs),
  };
}

function errorIn(fields: object): string {
  const error: unknown = 'err' in fields ? fields.err : undefined;
  return error === undefined ? '' : String(error);
}

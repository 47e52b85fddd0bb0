import { buildServerCore } from '../../../apiserver/composition/server-core.ts';
import { QuorumMonitor } from '../../../apiserver/store/quorum-monitor.ts';
import { Prng } from '../../../base/prng.ts';
import { every } from '../../../io/timers.ts';
import { SilentMasters } from '../../../server/master-process/silent-masters.ts';
import { workloads } from '../../../workloads/workloads.ts';
import { SETTINGS, type SimApiServer, serviceAccounts } from '../api-servers/server.ts';
import type { Station } from '../api-servers/transport.ts';
import type { ActiveRun, SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';

const CONTROLLERS = ['namespace-defaults', 'node-lifecycle'] as const;

/** How often the service manager starts a master that has exited. */
const RESTART_MS = 1000;

export const API_PORT = 6443;

export interface MasterOptions {
  /** Whether the API server gets its member's report of silent peers. */
  readonly reportsSilence: boolean;
}

/** A member and its API server, under a service manager. */
export class SimMaster implements Station {
  readonly member: SimMember;
  server: SimApiServer | undefined;
  /** How often the API server has sent GOAWAY on all its connections. */
  dismissals = 0;

  constructor(world: World, member: SimMember, options: MasterOptions) {
    this.member = member;
    member.program = async (process) => this.#serve(world, await process.startMember({}), options);
    member.start();
    every(world.clock, RESTART_MS, () => member.start());
  }

  #serve(world: World, run: ActiveRun, { reportsSilence }: MasterOptions): void {
    const { name } = this.member;
    const log = (_: object, message: string): void => world.note(() => `${name}: API server: ${message}`);
    const common = { ...SETTINGS, kv: run.client, clock: run.clock, logger: { info: log, warn: log, error: log } };
    const quorum = new QuorumMonitor(common);
    const silent = reportsSilence ? this.#followSilence(run) : undefined;
    const core = buildServerCore({
      ...common,
      quorum,
      silentServers: silent?.servers,
      readinessHeaders: () => silent?.headers ?? {},
      hasOwnMember: true,
      compactionIntervalMs: 0,
      controllers: CONTROLLERS,
      extension: workloads({ controllers: CONTROLLERS, simulatedNodes: 0 }),
      random: new Prng(world.prng.uint32()),
      identity: name,
      serviceAccounts: serviceAccounts(),
    });
    this.server = { run, core };
    // The machine of a silent master never reports the exit of a process.
    const presence = silent && {
      address: `${name}:${API_PORT}`,
      waitForExit: () => new Promise<boolean>(() => undefined),
    };
    core.start(API_PORT, presence).then(
      () => quorum.start(() => this.dismissals++),
      (error: unknown) => log({}, `cannot become ready: ${error}`),
    );
  }

  #followSilence({ client, member }: ActiveRun): SilentMasters {
    const silent = new SilentMasters(client, member.id.toString(16));
    this.member.onEvent = (event) => {
      if (event.type === 'silentPeers') silent.update(event.peers);
    };
    return silent;
  }
}

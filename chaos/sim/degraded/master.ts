import { buildServerCore } from '../../../apiserver/composition/server-core.ts';
import { QuorumMonitor } from '../../../apiserver/store/quorum-monitor.ts';
import { Prng } from '../../../base/prng.ts';
import { every } from '../../../io/timers.ts';
import { workloads } from '../../../workloads/workloads.ts';
import { SETTINGS, type SimApiServer, serviceAccounts } from '../api-servers/server.ts';
import type { Station } from '../api-servers/transport.ts';
import type { ActiveRun, SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';

const CONTROLLERS = ['namespace-defaults', 'node-lifecycle'] as const;

/** How often the service manager starts a master that has exited. */
const RESTART_MS = 1000;

/** A member and its API server, under a service manager. */
export class SimMaster implements Station {
  readonly member: SimMember;
  server: SimApiServer | undefined;
  /** How often the API server has sent GOAWAY on all its connections. */
  dismissals = 0;

  constructor(world: World, member: SimMember) {
    this.member = member;
    member.program = async (process) => this.#serve(world, await process.startMember({}));
    member.start();
    every(world.clock, RESTART_MS, () => member.start());
  }

  #serve(world: World, run: ActiveRun): void {
    const { name } = this.member;
    const log = (_: object, message: string): void => world.note(() => `${name}: API server: ${message}`);
    const common = { ...SETTINGS, kv: run.client, clock: run.clock, logger: { info: log, warn: log, error: log } };
    const quorum = new QuorumMonitor(common);
    const core = buildServerCore({
      ...common,
      quorum,
      hasOwnMember: true,
      compactionIntervalMs: 0,
      controllers: CONTROLLERS,
      extension: workloads({ controllers: CONTROLLERS, simulatedNodes: 0 }),
      random: new Prng(world.prng.uint32()),
      identity: name,
      serviceAccounts: serviceAccounts(),
    });
    this.server = { run, core };
    core.start(6443, undefined).then(
      () => quorum.start(() => this.dismissals++),
      (error: unknown) => log({}, `cannot become ready: ${error}`),
    );
  }
}

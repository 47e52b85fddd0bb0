import { utf8Text } from '../../../base/bytes.ts';
import { Prng } from '../../../base/prng.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { type MasterRecord, pathsOf } from '../../../server/master/state/directory.ts';
import type { ClusterSettings } from '../../../server/master/state/settings/values.ts';
import type { Machine } from '../../../storage/machine/machine.ts';
import type { KeyUse, MasterEvent } from '../../checkers/masters.ts';
import type { SimMember, SimProcess } from '../sim-member.ts';
import type { World } from '../world.ts';
import { type Credentials, KeyNames } from './keys.ts';

/** The directory of the master on every machine. */
export const PATHS = pathsOf('/master');

/** One run of `keelson server`. Commands on its machine share its fate. */
export interface MasterProcess extends SimProcess {
  /** Its identity while it waits for a cluster. */
  instance?: string | undefined;
  /** The certificates of its member and of its clients of the store. */
  tls?: KeyUse;
  /** What its API server runs with, while that is ready. */
  serving?: (Credentials & { readonly settings: ClusterSettings }) | undefined;
  /** The lease of its lock, until it releases that. */
  lease?: bigint | undefined;
}

/** The machines of a run with masters, and what has happened to them. */
export class Site {
  readonly world: World;
  readonly prng: Prng;
  readonly keyNames = new KeyNames();
  readonly events: MasterEvent[] = [];
  /** The running processes, by machine. */
  readonly processes = new Map<string, MasterProcess>();
  /** The machines that have asked the operator to empty their directory. */
  readonly overtaken = new Set<string>();
  /** The ID of the member whose data each machine has. */
  readonly memberIds = new Map<string, string>();
  /** The probability of a fault at each step of a protocol. */
  readonly stepFaults: number;
  #newest: Machine | undefined;

  constructor(world: World) {
    this.world = world;
    this.prng = new Prng(world.prng.uint32());
    this.stepFaults = this.prng.pick([0.005, 0.02, 0.05]);
  }

  /** The most advanced state that any member has had. */
  get store(): Machine | undefined {
    for (const { run } of this.world.members) {
      const state = run?.member?.machine;
      if (state !== undefined && state.applied >= (this.#newest?.applied ?? 0)) this.#newest = state;
    }
    return this.#newest;
  }

  get members(): readonly Member[] {
    return this.store?.members() ?? [];
  }

  get voters(): readonly Member[] {
    return this.members.filter(({ isLearner }) => !isLearner);
  }

  /** The voters whose API server is ready. */
  get serving(): readonly MasterProcess[] {
    return [...this.processes.values()].filter(
      ({ serving, machine }) => serving !== undefined && this.isVoter(machine),
    );
  }

  isVoter({ name }: SimMember): boolean {
    return this.voters.some((voter) => machineOf(voter) === name);
  }

  record(event: MasterEvent): void {
    this.events.push(event);
    this.say(event.master, JSON.stringify({ ...event, master: undefined }));
  }

  say(who: string, line: string): void {
    this.world.note(() => `${who}: ${line}`);
  }

  /** Waits for a random time. Short waits are more likely. */
  sleepUpTo(maxMs: number): Promise<void> {
    return this.world.clock.sleep(maxMs * this.prng.unit() ** 2);
  }
}

/** Returns the name of a member's machine. */
export const machineOf = ({ peerURLs: [url = ''] }: Member): string => new URL(url).hostname;

/** Returns the record on a machine's disk. */
export function recordOf({ disk }: SimMember): MasterRecord | undefined {
  const content = disk.contentOf(PATHS.record);
  return content && (JSON.parse(utf8Text(content)) as MasterRecord);
}

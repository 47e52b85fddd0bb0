import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';
import { attempt } from './calls.ts';

/** Milliseconds for which a request of unknown outcome may still take effect. */
const DOUBT_MS = 60_000;
const OPERATOR = -1;
const NAME = 'operator';

/** Rebuilds members whose disk is damaged, under another name; with `members` among the faults, also other members. */
export async function runOperator(world: World, prng: Prng): Promise<void> {
  await new Operator(world, prng).run();
}

class Operator {
  readonly #world: World;
  readonly #prng: Prng;
  readonly #joining = new Set<SimMember>();
  #count = 0;
  #nextChangeMs: number;
  /** The time until which the member list may differ from the requested one. */
  #doubtMs = 0;

  constructor(world: World, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
    this.#nextChangeMs = world.clock.nowMs() + 5000;
  }

  async run(): Promise<void> {
    const world = this.#world;
    while (!world.isStopped) {
      if (this.#joining.size === 0 && this.#damaged() === undefined) world.changers.delete(NAME);
      await world.clock.sleep(world.plan.operatorProbeMs);
      if (world.isStopped) return;
      world.changers.add(NAME);
      await this.#probe();
    }
  }

  async #probe(): Promise<void> {
    const { clock, plan } = this.#world;
    if (clock.nowMs() < this.#doubtMs) await this.#reconcile();
    for (const member of this.#joining) if (await this.#promote(member)) this.#joining.delete(member);
    if (this.#joining.size > 0) return;
    const damaged = this.#damaged();
    if (damaged === undefined && !this.#isChangeDue()) return;
    const { operatorPauseMs } = plan;
    this.#nextChangeMs = clock.nowMs() + operatorPauseMs * (0.4 + this.#prng.unit());
    const { present } = this.#world;
    const gone = damaged ?? (present.length > 3 || this.#prng.chance(0.5) ? this.#prng.pick(present) : undefined);
    if (gone !== undefined && !(await this.#remove(gone))) return;
    const added = await this.#add(`n${++this.#count}`);
    if (added !== undefined) this.#joining.add(added);
  }

  #damaged(): SimMember | undefined {
    return this.#world.present.find(({ isTainted, isDown }) => isTainted && isDown);
  }

  /**
   * No other member is removed while a disk has damage that the operator has not noticed yet: the cluster could lose
   * its quorum.
   */
  #isChangeDue(): boolean {
    const { plan, isOver, present, clock } = this.#world;
    const isSpared = !isOver && present.every(({ isTainted }) => !isTainted);
    return plan.faults.includes('members') && isSpared && clock.nowMs() > this.#nextChangeMs;
  }

  /**
   * Orders of unknown outcome may have taken effect: a member that is not in the list has left, and a member that
   * should have left is removed.
   */
  async #reconcile(): Promise<void> {
    const { present } = this.#world;
    const listed = await this.#list();
    if (listed === undefined) return;
    for (const member of present) if (member.isLeaving && !listed.includes(urlOf(member.name))) this.#retire(member);
    const wanted = new Set(this.#world.present.map(({ name }) => urlOf(name)));
    for (const url of listed) if (!wanted.has(url)) await this.#order((kv) => removeUrl(kv, url));
  }

  /** Returns the peer URLs of all members of the cluster. */
  async #list(): Promise<readonly string[] | undefined> {
    const list = await this.#ask((kv) => kv.memberList({ linearizable: true }));
    return list?.members.flatMap(({ peerURLs }) => peerURLs);
  }

  /** Returns true once the member has been removed. */
  async #remove(member: SimMember): Promise<boolean> {
    member.isLeaving = true;
    const removed = await this.#order((kv) => removeUrl(kv, urlOf(member.name)), { notAt: member });
    this.#world.noteFault(`the operator removes ${member.name}: ${removed === true ? 'done' : 'unknown'}`);
    if (removed === true) this.#retire(member);
    return removed === true;
  }

  #retire(member: SimMember): void {
    this.#joining.delete(member);
    member.isRetired = true;
    member.crash('process');
  }

  async #add(name: string): Promise<SimMember | undefined> {
    const added = await this.#order((kv) => kv.memberAdd({ peerURLs: [urlOf(name)], isLearner: true }));
    this.#world.noteFault(`the operator adds ${name}: ${added !== undefined ? 'done' : 'unknown'}`);
    if (added === undefined) return undefined;
    // Its --initial-cluster comes from the response, as etcdctl prints it.
    const member = this.#world.addJoining(
      name,
      added.members.flatMap(({ peerURLs }) => peerURLs),
    );
    member.start();
    return member;
  }

  /** Returns true once the learner is a voter. */
  async #promote(member: SimMember): Promise<boolean> {
    if (member.isDown && !member.hasTakenPart) {
      // The member list may have changed since it was added, so the operator reads it again before the next start.
      const listed = await this.#list();
      if (listed !== undefined) member.expect(listed);
      member.start();
    }
    const url = urlOf(member.name);
    const isDone = await this.#ask(async (kv) => {
      const { members } = await kv.memberList({ linearizable: true });
      const found = members.find(({ peerURLs }) => peerURLs.includes(url));
      if (found === undefined || !found.isLearner) return true;
      await kv.memberPromote({ ID: found.ID });
      return true;
    });
    if (isDone === true) this.#world.noteFault(`${member.name} votes`);
    return isDone === true;
  }

  /** Gives an order to the cluster; while its outcome is unknown, the membership is in doubt. */
  async #order<T>(act: Act<T>, options: { readonly notAt?: SimMember } = {}): Promise<T | undefined> {
    const done = await this.#ask(act, options);
    if (done === undefined) this.#doubtMs = this.#world.clock.nowMs() + DOUBT_MS;
    return done;
  }

  async #ask<T>(act: Act<T>, { notAt }: { readonly notAt?: SimMember } = {}): Promise<T | undefined> {
    const target = this.#world.someMember(this.#prng);
    if (target === undefined || target.at === notAt) return undefined;
    return attempt(this.#world, OPERATOR, target, act);
  }
}

type Kv = Parameters<Parameters<typeof attempt>[3]>[0];
type Act<T> = (kv: Kv) => Promise<T>;

async function removeUrl(kv: Kv, url: string): Promise<true> {
  const { members } = await kv.memberList({ linearizable: true });
  const found = members.find(({ peerURLs }) => peerURLs.includes(url));
  if (found !== undefined) await kv.memberRemove({ ID: found.ID });
  return true;
}

function urlOf(name: string): string {
  return `http://${name}:2380`;
}

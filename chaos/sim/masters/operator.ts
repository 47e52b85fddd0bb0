import { StoreError } from '../../../base/store-error.ts';
import { ExitError } from '../../../config/usage-error.ts';
import { removeMember } from '../../../server/membership/remove.ts';
import { explainErrors } from '../../../server/process/explain.ts';
import type { SimMember } from '../sim-member.ts';
import { connect } from './clients.ts';
import { isolate } from './faults.ts';
import { canShakeHands } from './keys.ts';
import { type MasterProcess, machineOf, PATHS, recordOf, type Site } from './site.ts';

const PAUSE_MS = 2000;
const STAGE_TIMEOUT_MS = 30_000;

/** Replaces one voter after another, each running or reinstalled first. Its machine joins again with an empty disk. */
export async function replaceMasters(site: Site): Promise<void> {
  const { world, prng } = site;
  while (await waitForTurn(site)) {
    if (site.serving.length < 3) continue;
    const { machine } =
      site.serving.find((each) => each.machine.name === 'm1' && prng.chance(0.4)) ?? prng.pick(site.serving);
    const which = site.memberIds.get(machine.name) ?? '';
    const isMember = (): boolean => site.members.some(({ ID }) => ID.toString(16) === which);
    const isReinstalled = prng.chance(0.5);
    machine.isLeaving = true;
    if (isReinstalled) reinstall(site, machine);
    // A reinstalled machine removes its predecessor by itself, unless the operator is faster.
    if (isReinstalled) await site.sleepUpTo(STAGE_TIMEOUT_MS);
    while (isMember())
      await runCommand(site, `cluster remove ${machine.name}`, async (at, say) => {
        const options = { endpoints: endpointsOf(at), clock: at.clock, which, isDryRun: false, say };
        await removeMember({ ...options, connect: (...urls) => connect(site, at, urls) });
        site.record({ type: 'removalReported', master: machine.name, isMember: isMember() });
      });
    await world.clock.sleep(PAUSE_MS);
    if (!isReinstalled) reinstall(site, machine);
  }
}

/** Switches a machine off for good while it is a learner. */
export async function abandonJoin(site: Site): Promise<void> {
  const { world, prng } = site;
  while (!world.isOver) {
    await world.clock.sleep(100);
    const learners = site.members.filter(({ isLearner }) => isLearner).map(machineOf);
    const machine = world.members.find(({ name }) => learners.includes(name));
    if (machine === undefined || recordOf(machine)?.state !== 'joining' || !prng.chance(0.1)) continue;
    world.noteFault(`abandon the join of ${machine.name}`);
    machine.isRetired = true;
    return machine.crash('process');
  }
}

/** Rotates the CAs, and repeats each command until it succeeds. */
export async function rotateCas(site: Site): Promise<void> {
  if (!(await waitForTurn(site))) return;
  for (const isFinal of [false, true]) {
    const command: Command = (at, say) =>
      rotate(rotationHostOf(site, at), { isFinal, timeoutMs: STAGE_TIMEOUT_MS, say });
    while (!(await runCommand(site, `certs rotate --ca${isFinal ? ' --finish' : ''}`, command)));
  }
}

/** Empties the machines whose join a rotation or the replacement of all their masters has overtaken, as the manual says. */
export async function restartOvertakenJoins(site: Site): Promise<void> {
  for (; !site.world.isStopped; await site.world.clock.sleep(5 * PAUSE_MS))
    for (const { machine, tls } of [...site.processes.values()]) {
      if (tls === undefined || site.members.some((member) => machineOf(member) === machine.name)) continue;
      const { state, others = [] } = recordOf(machine) ?? {};
      const isKnown = site.voters.some(({ clientURLs }) => clientURLs.some((url) => others.includes(url)));
      const isTrusted =
        site.serving.every((master) => canShakeHands(master.tls, tls)) && !site.overtaken.delete(machine.name);
      if ((state === 'joining' || state === 'promoting') && !(isKnown && isTrusted)) reinstall(site, machine);
    }
}

/** Waits for a random time, and reports whether the operator may still begin a task. */
export async function waitForTurn(site: Site): Promise<boolean> {
  await site.sleepUpTo(site.world.plan.operatorPauseMs);
  return !site.world.isOver;
}

type Command = (at: MasterProcess, say: (line: string) => void) => Promise<void>;

/** Runs a command on some master, and reports whether it succeeded. */
export async function runCommand(site: Site, line: string, command: Command): Promise<boolean> {
  await site.world.clock.sleep(PAUSE_MS * site.prng.unit());
  const hosts = site.serving.filter(({ machine }) => !machine.isLeaving);
  if (hosts.length === 0) return false;
  const at = site.prng.pick(hosts);
  const say = (text: string): void => site.say(`${at.machine.name}$ ${line}`, text);
  say('begins');
  try {
    return (await Promise.race([command(at, say).then(() => true), at.run.died])) === true;
  } catch (error) {
    if (!(error instanceof ExitError || error instanceof StoreError || at.run.isOver)) throw error;
    say(String(error));
    return false;
  }
}

/** Returns the members through which a command on this master reaches the store. */
export function endpointsOf({ machine }: MasterProcess): readonly string[] {
  const record = recordOf(machine);
  return record === undefined ? [] : [record.clientUrl, ...record.others];
}

function reinstall(site: Site, machine: SimMember): void {
  const { world, memberIds, prng } = site;
  const isCutOff = !world.isOver && prng.chance(0.3);
  world.noteFault(`reinstall ${machine.name}${isCutOff ? ' without a network' : ''}`);
  if (isCutOff) isolate(site, machine);
  machine.crash('power');
  machine.eraseDisk();
  machine.isLeaving = false;
  memberIds.delete(machine.name);
  world.raft.forget(machine.name);
}

const rotationHostOf = (site: Site, at: MasterProcess): RotationHost => ({
  root: PATHS.root,
  clock: at.clock,
  readAuthorities: () => loadAuthorities(PATHS, at.disk),
  onStore: (what, work) => explainErrors(work(connect(site, at, endpointsOf(at))), what),
  runAudited: (_, work) => work(),
  publishCas: async () => undefined,
  deleteNodeTokens: async () => undefined,
});

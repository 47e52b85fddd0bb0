import { Prng } from '../../../base/prng.ts';
import {
  checkKeys,
  checkMembership,
  checkOutcome,
  checkRestarts,
  checkSettings,
  type MastersOutcome,
} from '../../checkers/masters.ts';
import { runRegisterClient } from '../../workloads/registers.ts';
import type { World } from '../world.ts';
import { LONGEST_FAULT_MS, runFaults } from './faults.ts';
import { runMasterProcess } from './master.ts';
import { abandonJoin, replaceMasters, restartOvertakenJoins, rotateCas } from './operator.ts';
import { areSettingsAtRest, changeValues, findStaleSecrets, rotateSecrets, writeSecrets } from './settings.ts';
import { machineOf, Site } from './site.ts';

/** The operator's tasks. A seed selects some, which run at the same time. */
const TASKS = {
  'the replacement of a master': replaceMasters,
  'an abandoned join': abandonJoin,
  'the rotation of the CAs': rotateCas,
  'a change of settings': changeValues,
  "the rotation of the Secrets' key": rotateSecrets,
};

/** How long a healed cluster may take to finish everything. */
const SETTLE_MS = 900_000;
const LOOK_MS = 1000;

/** Starts blank machines as masters, operates them under faults, heals the faults, and checks the history. */
export async function runMasters(world: World): Promise<void> {
  const site = new Site(world);
  const unfinished = begin(site);
  await world.run(world.plan.durationMs);
  world.isOver = true;
  world.heal();
  // Delayed requests still arrive.
  await world.run(LONGEST_FAULT_MS);
  const findUnsettled = (): readonly string[] => (world.isBroken ? [] : checkOutcome(outcomeOf(site, [...unfinished])));
  for (let waitedMs = 0; waitedMs < SETTLE_MS && findUnsettled().length > 0; waitedMs += LOOK_MS)
    await world.run(LOOK_MS);
  world.verdicts.push(
    ['membership', checkMembership(site.events)],
    ['keys', checkKeys(site.events)],
    ['restarts', checkRestarts(site.events)],
    ['settings', checkSettings(site.events)],
    ['outcome', findUnsettled()],
  );
}

/** Returns the names of the tasks in progress, which it keeps up to date. */
function begin(site: Site): ReadonlySet<string> {
  const { world, prng } = site;
  for (const machine of world.members) {
    machine.program = (process) => runMasterProcess(site, process);
    void site.sleepUpTo(machine === world.members.at(-1) ? world.plan.durationMs : 3000).then(() => machine.start());
  }
  const tasks = Object.entries(TASKS).filter(() => prng.chance(0.6));
  const unfinished = new Set(tasks.map(([name]) => name));
  const workers = [
    ...tasks.map(([name, run]) => run(site).then(() => unfinished.delete(name))),
    ...Array.from({ length: world.plan.clients }, (_, i) => runRegisterClient(world, i, new Prng(prng.uint32()))),
    restartOvertakenJoins(site),
    writeSecrets(site),
    runFaults(site),
  ];
  Promise.all(workers).catch((error: Error) => world.violations.push(`the run broke: ${error.stack}`));
  return unfinished;
}

const outcomeOf = (site: Site, unfinished: readonly string[]): MastersOutcome => ({
  unfinished: [...unfinished, ...(areSettingsAtRest(site) ? [] : ['the record of the settings'])],
  learners: site.members.filter(({ isLearner }) => isLearner).map(machineOf),
  voters: site.voters.map(machineOf),
  machines: site.world.present.map(({ name }) => {
    const { serving } = site.processes.get(name) ?? {};
    const runs =
      serving && `has ${JSON.stringify(serving.settings.values)}, uses ${serving.uses} and accepts ${serving.accepts}`;
    return { master: name, runs };
  }),
  staleSecrets: site.serving
    .slice(0, 1)
    .flatMap(({ serving }) => (serving ? findStaleSecrets(site, serving.settings) : [])),
});

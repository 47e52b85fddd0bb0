import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { shell } from '../base/shell-word.ts';
import type { Given } from '../config/flag.ts';
import { createFailure, UsageError } from '../config/usage-error.ts';
import { generateToken } from '../server/master/membership/preshared-token.ts';
import { readRecord } from '../server/master/state/directory.ts';
import { apply, assertCanManage, choicesOf, type Dependencies, perform, review, withLedger } from './apply.ts';
import { areControllersPaused } from './await-node.ts';
import { describeStages } from './describe.ts';
import { inspectMachine } from './inspect.ts';
import { installSteps } from './install.ts';
import { createJoinCommands, describeJoinCommands, MASTER } from './join-commands.ts';
import { Ledger } from './ledger.ts';
import { findMissingPackages } from './missing-packages.ts';
import type { Facts, Print, Request, Restore, Role, SetupState } from './model.ts';
import { DATA_DIRECTORY, FILES, NODE, RECORD_FILE } from './places.ts';
import { planSetup } from './plan.ts';
import { readRequest, readSecret } from './request.ts';
import { idOf, isRestored, planRestore, trialOf } from './restore.ts';
import { surveyCluster } from './survey.ts';
import { planUndo } from './undo.ts';
import { requireUndoConsent, type UndoRequest } from './undo-consent.ts';

/** Turns this machine into a master or a worker. Errors: UsageError before anything is written; ExitError. */
export function setUp(role: Role, given: Given, printLine: Print): Promise<void> {
  return withLedger(async (ledger) => {
    const recorded = ledger.record.setup?.choices;
    // A flag that has kept the node from joining is corrected by leaving it out.
    const earlier = existsSync(NODE.kubeconfig)
      ? recorded
      : recorded && { ...recorded, versions: {}, registration: undefined };
    const defaultName = readRecord(MASTER)?.name ?? hostname().toLowerCase();
    const request = await readRequest(role, given, { earlier, defaultName, read: readSecret });
    printLine('Checking this machine');
    if (request.restore === undefined) await setUpMachine(request, { ledger, print: printLine });
    else await restoreAndSetUp(request.restore, request, { ledger, print: printLine });
    if (role === 'master' && !request.isDryRun && (await areControllersPaused()))
      printLine(
        "\nThe controllers are paused. When you have acted on the restore's plan, run keelson controllers resume.",
      );
  });
}

async function restoreAndSetUp(
  restore: Restore,
  request: Request,
  { ledger, print: printLine }: Dependencies,
): Promise<void> {
  const facts = await inspectMachine(ledger.record, request);
  if (!isRestored(restore, facts)) {
    const state = await setupStateOf(request, facts, printLine);
    const plan = planRestore(restore, state);
    const dependencies = { ledger, print: printLine, state };
    if (request.isDryRun) await perform(trialOf(restore, state), dependencies);
    if (!review(plan, { isDryRun: request.isDryRun, print: printLine })) return;
    await ledger.noteRestore(idOf(restore));
    await apply(plan, dependencies);
    // Without a master, the setup would create an empty cluster.
    if (readRecord(MASTER)?.state !== 'member') throw createFailure('the restore was stopped; repeat this command');
    printLine('\nSetting up the restored master');
  }
  // The first start has stored the shared settings.
  await setUpMachine({ ...request, restore: undefined, clusterSettings: {} }, { ledger, print: printLine });
}

async function setUpMachine(request: Request, { ledger, print: printLine }: Dependencies): Promise<void> {
  const facts = await inspectMachine(ledger.record, request);
  const state = await setupStateOf(request, facts, printLine);
  const { cluster } = state;
  printLine(`  ${request.name} at ${cluster.address}, with Kubernetes ${cluster.release}`);
  const plan = planSetup(state);
  if (!request.installs && plan.findings.some(({ name, level }) => name === 'Programs' && level === 'error'))
    printLine(
      describeStages([
        { title: '--install would take these steps', steps: installSteps(state, findMissingPackages(state)) },
      ]),
    );
  if (!review(plan, { isDryRun: request.isDryRun, print: printLine })) return;

  const earlier = ledger.record.setup;
  const { role, clusterSettings } = request;
  const choices = choicesOf(state);
  const setup = {
    choices,
    cluster,
    hadContainerd: earlier?.hadContainerd ?? facts.activeUnits.includes('containerd'),
    unfinished: earlier?.unfinished,
  };
  await ledger.note({ ...setup, isComplete: false });
  await apply(plan, { ledger, print: printLine, state });
  await ledger.note({ ...setup, choices: { ...choices, clusterSettings: {} }, isComplete: true });
  if (role === 'worker' || request.join !== undefined) return;
  if ('backup-url' in clusterSettings)
    printLine(`\nKeep a copy of ${FILES.backupKey} outside the cluster. No restore works without it.`);
  // Other output may be a log, such as that of cloud-init.
  if (!MASTER.isTerminal)
    return printLine('\nFor the commands that add machines, run: sudo keelson setup join-commands');
  printLine(`\n${describeJoinCommands(await createJoinCommands(choices))}`);
}

async function setupStateOf(request: Request, facts: Facts, printLine: Print): Promise<SetupState> {
  const fresh = { token: generateToken(MASTER.random), backupKey: randomBytes(32).toString('base64') };
  return { request, facts, fresh, ...(await surveyCluster(request, facts, printLine)) };
}

/** Prints the commands for further machines. Errors: UsageError, ExitError. */
export async function printJoinCommands(ttlMs: number, print: (data: unknown, text: string) => void): Promise<void> {
  assertCanManage();
  const choices = new Ledger(RECORD_FILE).record.setup?.choices;
  if (choices?.role !== 'master')
    throw new UsageError('run this on a master of keelson setup; on other masters, use keelson token create');
  const commands = await createJoinCommands(choices, ttlMs);
  print(commands, describeJoinCommands(commands, ttlMs));
}

/** Undoes the setup, and keeps the data. Errors: UsageError before anything is changed; ExitError. */
export function undo(request: UndoRequest, printLine: Print): Promise<void> {
  return withLedger(async (ledger) => {
    const { setup } = ledger.record;
    if (setup === undefined) return printLine('There is nothing to undo.');
    const facts = await inspectMachine(ledger.record, setup.choices);
    const plan = planUndo(facts);
    const applies = review(plan, { isDryRun: request.isDryRun, print: printLine });
    await requireUndoConsent(setup.choices, facts, request);
    if (!applies) return;
    await ledger.note({ ...setup, isComplete: false });
    await apply(plan, { ledger, print: printLine });
    await ledger.note(undefined);
    const { name, role } = setup.choices;
    const hasData = role === 'master' && facts.master !== 'none';
    printLine("\nThe setup is undone. A reboot also removes the Pod network's packet filters.");
    if (hasData)
      printLine(
        `The data stays in ${DATA_DIRECTORY}. Unless the master was removed, sudo keelson setup master starts it again.`,
      );
    if (hasData || facts.isNode)
      printLine('If this machine is still in its cluster and should leave it for good, run on a remaining master:');
    if (hasData) printLine(`  ${shell`sudo keelson cluster remove ${name}`}`);
    if (facts.isNode) printLine(`  ${shell`kubectl delete node ${name}`}`);
  });
}

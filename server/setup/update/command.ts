import { isatty } from 'node:tty';
import { isDeepStrictEqual } from 'node:util';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { VERSION } from '../../../base/version.ts';
import type { Given } from '../../../config/flag.ts';
import { createFailure, EXIT, UsageError } from '../../../config/usage-error.ts';
import { nodeHost } from '../../host/node.ts';
import { pending, waitFor } from '../../host/wait.ts';
import { readRecord, requireRecord } from '../../master/state/directory.ts';
import { MASTER_REQUEST } from '../../master/state/limits.ts';
import { apply, type Means, review, withLedger } from '../apply.ts';
import { describeStages } from '../describe.ts';
import { inspectMachine, nodeIpOf } from '../inspect.ts';
import { aptSource, dnfSource } from '../install.ts';
import { MASTER } from '../join-commands.ts';
import { SETUP_LIMITS } from '../limits.ts';
import type { PackageFile, Say, Setup, Situation } from '../model.ts';
import { BALANCER, DATA_DIRECTORY } from '../places.ts';
import { readSecret } from '../request.ts';
import { apiUrlsOf } from '../survey.ts';
import { restartForAddress, restartForCa } from './addons.ts';
import { inspectCredentials, renewCredentials } from './credentials.ts';
import { withAddresses } from './move.ts';
import { readRelease, updateNode } from './node.ts';
import { installationOf, isStaged, runStaged } from './package.ts';
import { readPause } from './pause.ts';
import { planKeelson, planNode } from './plan.ts';
import { readPackageFlag, readUpdate, type UpdateRequest } from './request.ts';
import { findStale } from './stale.ts';
import { inTurn, isApiReady } from './turn.ts';

const DRY_RUN = '\nThis was a dry run, and nothing was changed.';

type Updating = Situation & { readonly request: UpdateRequest };

/** Brings this machine up to date, and returns the exit code. Errors: UsageError, ExitError. */
export async function update(given: Given, say: Say): Promise<number> {
  tolerateLostSession();
  const file = readPackageFlag(given);
  if (file !== undefined && !isStaged()) return runStaged(file);
  await withLedger(async (ledger) => {
    const means = { ledger, say };
    const setup = requireSetup(means);
    const request = await readUpdate(given, setup.choices, readSecret);
    say('Checking this machine');
    // The manual of 0.5.0 had users change the release in these files.
    ledger.recognize(RELEASES.flatMap((each) => [aptSource(setup.choices, each), dnfSource(setup.choices, each)]));
    const facts = await inspectMachine(ledger.record, request);
    if (!facts.isNode || (request.role === 'master' && facts.master === 'none'))
      throw new UsageError(`this machine has lost its node or ${DATA_DIRECTORY}; join it again with keelson setup`);
    const addressed = withAddresses(setup.cluster, request, facts);
    const cluster = { ...addressed, release: await readRelease().catch(() => addressed.release) };
    const situation = { request, facts, cluster, credentials: undefined, fresh: { token: '', backupKey: '' } };
    const isMoving = setup.move === 'files' || !isDeepStrictEqual(addressed, setup.cluster);
    await updateKeelson(situation, { file, isMoving }, means);
    if (!(await awaitApi(request, means)) || !(await updateCredentials(request, means))) return;
    await finishMove(situation, means);
    // The check would depend on machines that have yet to move.
    if (isMoving) return say(request.isDryRun ? DRY_RUN : `\n${request.name} uses the new addresses.`);
    await updateNode(situation, means);
    if (!request.isDryRun) say(`\n${request.name} is up to date, with Keelson ${VERSION}.`);
  });
  return EXIT.ok;
}

/** A line that cannot be printed must not end a step or its cleanup. */
function tolerateLostSession(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  // Node crashes if it exits normally after its terminal has hung up.
  process.once('exit', () => {
    if (!terminals.every((fd) => isatty(fd))) process.removeAllListeners('SIGHUP').kill(process.pid, 'SIGHUP');
  });
}

/** Returns the recorded setup. A master that was moved by hand knows its addresses better. */
function requireSetup({ ledger }: Means): Setup {
  const { setup } = ledger.record;
  if (setup === undefined)
    throw new UsageError('keelson setup has not set up this machine; see docs/reference/without-setup.md');
  const { role } = setup.choices;
  if (!setup.isComplete) throw new UsageError(`the setup is unfinished; first repeat sudo keelson setup ${role}`);
  const own = role === 'master' && setup.move === undefined ? readRecord(MASTER) : undefined;
  if (own === undefined || own.address === setup.cluster.address) return setup;
  return { ...setup, cluster: { ...setup.cluster, address: own.address, apiUrls: apiUrlsOf(own) } };
}

async function updateKeelson(
  situation: Updating,
  { file, isMoving }: { readonly file: PackageFile | undefined; readonly isMoving: boolean },
  { ledger, say }: Means,
): Promise<void> {
  const { request, cluster } = situation;
  const stale = await findStale();
  const move = isMoving ? { nodeIp: nodeIpOf(cluster) } : undefined;
  const installation = file === undefined ? [] : await installationOf(file, situation.facts);
  const plan = planKeelson(situation, { stale, move, installation });
  const errors = planNode(situation, { stale, mayDrain: false }).findings.filter(({ level }) => level !== 'warning');
  review({ ...plan, findings: [...plan.findings, ...errors] }, { isDryRun: false, say });
  const hasApi = isMoving && (await responds(`https://${BALANCER}`));
  if (hasApi && request.role === 'worker' && !(await Promise.all(cluster.apiUrls.map(responds))).includes(true))
    throw new UsageError('none of --masters responds, but the present masters do; move the masters first');
  if (request.isDryRun) return say(describeStages(plan.stages));
  const work = async (): Promise<void> => {
    if (isMoving) await ledger.amend({ cluster, move: 'files' });
    await apply(plan, { ledger, say, situation });
    if (isMoving) await ledger.amend({ move: 'pods' });
  };
  // Masters that a move has cut off from each other must not wait for each other.
  const needsTurn = request.role === 'master' && (!isMoving || (await isApiReady(requireRecord(MASTER).apiUrl)));
  await (needsTurn ? inTurn(request.update, say, work) : work());
}

/** Reports whether the API is available. Errors: ExitError, unless other masters may still have to move. */
async function awaitApi({ role, isDryRun }: UpdateRequest, { ledger, say }: Means): Promise<boolean> {
  const isMoving = ledger.record.setup?.move !== undefined;
  const isAvailable = async (): Promise<boolean> =>
    (await responds(`https://${BALANCER}`)) && (role === 'worker' || (await isApiReady(requireRecord(MASTER).apiUrl)));
  if (await isAvailable()) return true;
  if (isDryRun) {
    say(`\nThe node's steps depend on the API, which is not available.${DRY_RUN}`);
    return false;
  }
  say(`  waiting for a ready master behind the balancer at ${BALANCER}`);
  const timeoutMs = isMoving ? SETUP_LIMITS.movedApiMs : SETUP_LIMITS.apiMs;
  const wait = { clock: nodeHost.clock, timeoutMs, pauseMs: SETUP_LIMITS.pollMs, onTimeout: () => false };
  if (await waitFor(wait, async () => (await isAvailable()) || pending())) return true;
  if (!isMoving)
    throw createFailure(
      'the API is not available; see sudo keelson status on a master, or if they have moved, set --masters',
    );
  say('\nThis machine uses the new addresses. The API is not available until most masters do.');
  say(role === 'master' ? 'Continue with the next master.' : 'Repeat this command then.');
  return false;
}

/** It sends no credentials, because the machine may not know the masters' CA. */
const responds = (url: string): Promise<boolean> =>
  nodeHost.send({ isInsecure: true }, { ...MASTER_REQUEST, url: `${url}/readyz` }).then(
    ({ status }) => status < 500,
    () => false,
  );

/** Reports whether the kubelet's credentials work afterwards. */
async function updateCredentials(request: UpdateRequest, { ledger, say }: Means): Promise<boolean> {
  const found = await inspectCredentials(request);
  if (found.certificate === 'current' && !found.hasNewCas) return true;
  say("Replacing the kubelet's credentials");
  if (request.isDryRun) {
    if (found.certificate === 'rejected') say(`\nThe node's steps cannot be shown without them.${DRY_RUN}`);
    return found.certificate !== 'rejected';
  }
  if (request.role === 'master' && found.certificate !== 'current') await restartForCa(found.caPem);
  await ledger.mark('kubelet', 'begin');
  await renewCredentials(request, found, say);
  await ledger.mark('kubelet', 'end');
  return true;
}

async function finishMove(situation: Situation, { ledger, say }: Means): Promise<void> {
  if (ledger.record.setup?.move === undefined || situation.request.isDryRun) return;
  if (await readPause(situation.request.role))
    return say(
      'The controllers are paused, so kube-proxy and the network plugin keep the old address. Repeat this command after keelson controllers resume.',
    );
  await restartForAddress(situation, say);
  await ledger.amend({ move: undefined });
}

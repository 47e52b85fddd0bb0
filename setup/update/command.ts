import { isatty } from 'node:tty';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import { shell } from '../../base/shell-word.ts';
import { VERSION } from '../../base/version.ts';
import type { Given } from '../../config/flag.ts';
import { createFailure, EXIT, UsageError } from '../../config/usage-error.ts';
import { nodeHost } from '../../server/host/node.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { readRecord, requireRecord } from '../../server/master/state/directory.ts';
import { MASTER_REQUEST } from '../../server/master/state/limits.ts';
import { apply, type Dependencies, review, withLedger } from '../apply.ts';
import { describeStages } from '../describe.ts';
import { inspectMachine } from '../inspect.ts';
import { aptSource, dnfSource } from '../install.ts';
import { MASTER } from '../join-commands.ts';
import { SETUP_LIMITS } from '../limits.ts';
import type { PackageFile, Print, Setup, SetupState } from '../model.ts';
import { BALANCER, DATA_DIRECTORY } from '../places.ts';
import { readSecret } from '../request.ts';
import { lacksServingCertificate, offerServingCertificates, renewServingCertificate } from '../serving.ts';
import { apiUrlsOf } from '../survey.ts';
import { MASTER_RETRIES } from '../wait.ts';
import { restartForAddress, restartForCa } from './addons.ts';
import { inspectCredentials, renewCredentials } from './credentials.ts';
import { decideMove, type Move, withAddresses } from './move.ts';
import { readRelease, updateNode } from './node.ts';
import { describeVersions, installationOf, installedHome, installedVersion, isStaged, runStaged } from './package.ts';
import { readPause } from './pause.ts';
import { planKeelson, planNode } from './plan.ts';
import { assertSupportedReleases } from './releases.ts';
import { readPackageFlag, readUpdate, type UpdateRequest } from './request.ts';
import { isApiReady, underLock } from './restart-lock.ts';
import { findStale } from './stale.ts';

const DRY_RUN = '\nThis was a dry run, and nothing was changed.';

type Updating = SetupState & { readonly request: UpdateRequest; readonly move: Move };

/** Brings this machine up to date, and returns the exit code. Errors: UsageError, ExitError. */
export async function update(given: Given, print: Print): Promise<number> {
  tolerateLostSession();
  const file = readPackageFlag(given);
  if (file !== undefined && !isStaged()) return runStaged(file);
  await withLedger(async (ledger) => {
    const dependencies = { ledger, print };
    const setup = requireSetup(dependencies);
    const request = await readUpdate(given, setup.choices, readSecret);
    print('Checking this machine');
    // A package source that differs only in its release is not a foreign file: users may have edited the release.
    ledger.recognize(RELEASES.flatMap((each) => [aptSource(setup.choices, each), dnfSource(setup.choices, each)]));
    const facts = await inspectMachine(ledger.record, request);
    if (!facts.isNode || (request.role === 'master' && facts.master === 'none'))
      throw new UsageError(`this machine has lost its node or ${DATA_DIRECTORY}; join it again with keelson setup`);
    const addressed = withAddresses(setup.cluster, request, facts);
    const own = request.role === 'master' ? readRecord(MASTER)?.apiUrl : undefined;
    await assertSupportedReleases({ home: installedHome(), apiUrls: addressed.apiUrls.filter((url) => url !== own) });
    const cluster = { ...addressed, release: await readRelease().catch(() => addressed.release) };
    const move = decideMove(setup, addressed);
    const state = { request, facts, cluster, move, credentials: undefined, fresh: { token: '', backupKey: '' } };
    await updateKeelson(state, file, dependencies);
    if (!(await awaitApi(state, print)) || !(await updateCredentials(request, dependencies))) return;
    if (move.phase !== 'none' && !request.isDryRun) await finishMove(state, dependencies);
    // The node's update ends with a check, which would depend on machines that have yet to move.
    if (move.phase === 'files') return print(request.isDryRun ? DRY_RUN : `\n${request.name} uses the new addresses.`);
    await updateServingCertificate(state, dependencies);
    await updateNode(state, dependencies);
    if (!request.isDryRun) print(`\n${request.name} is up to date, with Keelson ${VERSION}.`);
  });
  return EXIT.ok;
}

/** Lets the command outlive its terminal, so that a line that cannot be printed ends no step and no cleanup. */
function tolerateLostSession(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  // Node crashes if it exits normally after its terminal has hung up.
  process.once('exit', () => {
    if (!terminals.every((fd) => isatty(fd))) process.removeAllListeners('SIGHUP').kill(process.pid, 'SIGHUP');
  });
}

/** Returns the recorded setup. A master that was moved by hand knows its addresses better. */
function requireSetup({ ledger }: Dependencies): Setup {
  const { setup } = ledger.record;
  if (setup === undefined)
    throw new UsageError('keelson setup has not set up this machine; see docs/reference/without-setup.md');
  const { role } = setup.choices;
  if (!setup.isComplete)
    throw new UsageError(`the setup is unfinished; first repeat ${shell`sudo keelson setup ${role}`}`);
  const own = role === 'master' && setup.move === undefined ? readRecord(MASTER) : undefined;
  if (own === undefined || own.address === setup.cluster.address) return setup;
  return { ...setup, cluster: { ...setup.cluster, address: own.address, apiUrls: apiUrlsOf(own) } };
}

/** Installs the package, and writes and restarts what has changed of Keelson's own services. */
async function updateKeelson(
  state: Updating,
  file: PackageFile | undefined,
  { ledger, print }: Dependencies,
): Promise<void> {
  const { request, cluster, move } = state;
  const stale = await findStale();
  const installation = file === undefined ? [] : await installationOf(file, state.facts);
  const plan = planKeelson(state, { stale, move: move.phase === 'files' ? move : undefined, installation });
  const errors = planNode(state, { stale, mayDrain: false }).findings.filter(({ level }) => level !== 'warning');
  review({ ...plan, findings: [...plan.findings, ...errors] }, { isDryRun: false, print });
  if (move.phase === 'files' && request.role === 'worker') await assertMastersHaveMoved(cluster.apiUrls);
  if (request.isDryRun) {
    print(describeVersions(await installedVersion(), { file, installation }));
    return print(describeStages(plan.stages));
  }
  const work = async (): Promise<void> => {
    if (move.phase === 'files') await ledger.amend({ cluster, move: 'files' });
    await apply(plan, { ledger, print, state });
    if (move.phase === 'files') await ledger.amend({ move: 'pods' });
  };
  await ((await needsLock(state)) ? underLock(request.update, print, work) : work());
}

/** Fails if a worker would give up masters that work for addresses at which none responds. Errors: UsageError. */
async function assertMastersHaveMoved(newUrls: readonly string[]): Promise<void> {
  if ((await responds(`https://${BALANCER}`)) && !(await Promise.all(newUrls.map(responds))).includes(true))
    throw new UsageError('none of --masters responds, but the present masters do; move the masters first');
}

/** Reports whether the restart needs the masters' lock. Masters that a move has cut off cannot wait for each other. */
const needsLock = async ({ request, move }: Updating): Promise<boolean> =>
  request.role === 'master' && (move.phase !== 'files' || (await isApiReady(requireRecord(MASTER).apiUrl)));

/** Waits for the API, and reports whether it is available. Errors: ExitError, unless masters may still have to move. */
async function awaitApi({ request: { role, isDryRun }, move }: Updating, print: Print): Promise<boolean> {
  const isAvailable = async (): Promise<boolean> =>
    (await responds(`https://${BALANCER}`)) && (role === 'worker' || (await isApiReady(requireRecord(MASTER).apiUrl)));
  if (await isAvailable()) return true;
  if (isDryRun) {
    print(`\nThe node's steps depend on the API, which is not available.${DRY_RUN}`);
    return false;
  }
  print(`  waiting for a ready master behind the balancer at ${BALANCER}`);
  const timeoutMs = move.phase === 'none' ? SETUP_LIMITS.apiMs : SETUP_LIMITS.movedApiMs;
  const wait = { clock: nodeHost.clock, timeoutMs, pauseMs: SETUP_LIMITS.pollMs, onTimeout: () => false };
  if (await waitFor(wait, async () => (await isAvailable()) || pending())) return true;
  if (move.phase === 'none')
    throw createFailure(
      'the API is not available; see sudo keelson status on a master, or if they have moved, set --masters',
    );
  print('\nThis machine uses the new addresses. The API is not available until most masters do.');
  print(role === 'master' ? 'Continue with the next master.' : 'Repeat this command then.');
  return false;
}

/**
 * Reports whether an API server responds at a URL without a server error. The request has no credentials and accepts
 * any certificate, because this machine may not know the masters' CA.
 */
const responds = (url: string): Promise<boolean> =>
  nodeHost.send({ isInsecure: true }, { ...MASTER_REQUEST, url: `${url}/readyz` }).then(
    ({ status }) => status < 500,
    () => false,
  );

/** Replaces the kubelet's credentials if they are outdated, and reports whether they work afterwards. */
async function updateCredentials(request: UpdateRequest, { ledger, print }: Dependencies): Promise<boolean> {
  const found = await inspectCredentials(request);
  if (found.certificate === 'current' && !found.hasNewCas) return true;
  print("Replacing the kubelet's credentials");
  if (request.isDryRun) {
    if (found.certificate === 'rejected') print(`\nThe node's steps cannot be shown without them.${DRY_RUN}`);
    return found.certificate !== 'rejected';
  }
  if (request.role === 'master' && found.certificate !== 'current') await restartForCa(found.caPem);
  await ledger.mark('kubelet', 'begin');
  await renewCredentials(request, found, print);
  await ledger.mark('kubelet', 'end');
  return true;
}

/** Gives the kubelet a serving certificate of the CA that signs, if the cluster offers one. */
async function updateServingCertificate({ request, facts }: Updating, { ledger, print }: Dependencies): Promise<void> {
  if (request.role === 'master' && !request.isDryRun)
    await waitFor(MASTER_RETRIES, () => offerServingCertificates({ isUpdate: true }));
  if (!(await waitFor(MASTER_RETRIES, () => lacksServingCertificate(facts)))) return;
  print("Replacing the kubelet's serving certificate");
  if (request.isDryRun) return;
  await ledger.mark('kubelet', 'begin');
  await renewServingCertificate(request.name, print);
  await ledger.mark('kubelet', 'end');
}

/** Restarts the Pods that use the old address, and records the end of the move, unless the controllers are paused. */
async function finishMove(state: SetupState, { ledger, print }: Dependencies): Promise<void> {
  if (await readPause(state.request.role))
    return print(
      'The controllers are paused, so kube-proxy and the network plugin keep the old address. Repeat this command after keelson controllers resume.',
    );
  await restartForAddress(state, print);
  await ledger.amend({ move: undefined });
}

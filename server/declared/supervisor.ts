import { isDeepStrictEqual } from 'node:util';
import { StoreError } from '../../base/store-error.ts';
import type { Declaration } from '../../config/member/declared-options.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { sleep, untilAborted } from '../../io/timers.ts';
import type { MemberConfig } from '../../member/config.ts';
import type { Member } from '../../member/member.ts';
import { ForgottenError } from '../../member/start/forgotten.ts';
import { rejoinId } from '../../member/start/rejoin.ts';
import type { OpenMember } from '../member/open.ts';
import type { Ending } from '../process/shutdown.ts';
import { applyRootPassword, becomeVoter } from './after-start.ts';
import type { Directory } from './decide.ts';
import { inspectDirectory, REMOVED } from './directory.ts';
import { waitWhileDisplaced } from './displaced.ts';
import { dropDisplacement, keepDisplacement, readDisplacement } from './displacement.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { awaitDisplacement } from './other-clusters.ts';
import { Preparation, type PreparationOptions, type Prepared } from './preparation.ts';
import { awaitRecovery, finishRecovery } from './recovery.ts';
import { watchRestore } from './unused-restore.ts';

/** One run of the member. */
export interface Run extends Pick<OpenMember, 'ready' | 'ended' | 'close' | 'backup'> {
  readonly member: Member;
  /** Opens the client URLs. */
  serve(): Promise<void>;
}

export interface SupervisorOptions extends Omit<PreparationOptions, 'onWaiting'> {
  readonly rootPassword: string | undefined;
  /** Starts the member without serving clients. Errors: as for `openMember`. */
  readonly open: (config: MemberConfig) => Promise<Run>;
  /** Called whenever the member does not serve clients, with the reason. */
  readonly onWaiting: (reason: string) => void;
}

/** Why a run has ended. */
type Outcome =
  | { readonly type: 'exit'; readonly ending: Ending | undefined }
  /** The data must be replaced. `isRemovedWhileRunning` suggests a scale-down, which is about to stop the process. */
  | { readonly type: 'unusable'; readonly reason: string; readonly isRemovedWhileRunning?: boolean }
  | { readonly type: 'again' | 'recover' };

const FORGOTTEN = 'the cluster knows this member, but its data is lost or out of date';

/**
 * Runs a declared member, and replaces it with a new one whenever its data becomes unusable. Returns the reason to exit,
 * or undefined once the signal has aborted and the member has stopped. Errors: those of a start that no retry can fix.
 */
export async function superviseMember(given: SupervisorOptions): Promise<Ending | undefined> {
  const log = throttledLog(given, 'waiting to start');
  const onWaiting = (reason: string): void => {
    given.onWaiting(reason);
    log(reason);
  };
  const options = { ...given, config: { ...given.config, forceNewCluster: false }, onWaiting };
  const { signal } = options;
  // --force-new-cluster acts once in each process, and overrules an earlier displacement.
  let outcome: Outcome = { type: given.config.forceNewCluster === true ? 'recover' : 'again' };
  while (outcome.type !== 'exit' && !signal.aborted) {
    if (outcome.type === 'unusable' && outcome.isRemovedWhileRunning === true) await awaitScaleDown(options);
    const prepared: Prepared | undefined = await prepare(outcome, options);
    if (prepared !== undefined && !signal.aborted) outcome = await runOnce(prepared, options);
  }
  return outcome.type === 'exit' ? outcome.ending : undefined;
}

async function prepare(last: Outcome, options: SupervisorOptions): Promise<Prepared | undefined> {
  const { disk } = options.io;
  const current = (): MemberConfig => withDeclaration(options);
  const config = current();
  if (last.type === 'recover') {
    await dropDisplacement(disk, config.dataDir);
    return { step: 'start', config: { ...config, forceNewCluster: true } };
  }
  const directory: Directory = last.type === 'unusable' ? last : await inspectDirectory(disk, config);
  if (directory.type !== 'member') return new Preparation(directory, options).run();
  const displacement = await readDisplacement(disk, config.dataDir);
  if (displacement !== undefined) await waitWhileDisplaced(displacement, { ...options, current });
  return { step: 'start', config: current() };
}

/** Returns the configuration with the declared members, or without if they cannot be read. */
export function withDeclaration(options: Pick<SupervisorOptions, 'config' | 'readDeclaration'>): MemberConfig {
  const { config } = options;
  return { ...config, initialCluster: tryToRead(options)?.members ?? config.initialCluster };
}

/** Starts the member, runs it until the first event that ends the run, and stops it. */
async function runOnce({ config, step }: Prepared, options: SupervisorOptions): Promise<Outcome> {
  let run: Run;
  try {
    run = await options.open({ ...config, isDeclared: true });
  } catch (error) {
    return afterFailedStart(error, config, options);
  }
  const { member } = run;
  const declaration = (): Declaration | undefined => tryToRead(options);
  let hasRun = step === 'join';
  let onCleared = (): void => undefined;
  const cleared = new Promise<void>((resolve) => {
    onCleared = resolve;
  });
  // These tasks end the run only by failing.
  const tasks = [
    cleared.then(() => serve(run, options)),
    watchRestore(run, { ...options, declaration, warn: throttledLog(options, 'restore-to has no effect') }),
    run.ready.then(() => {
      hasRun = true;
      return becomeVoter(member, options.logger);
    }),
  ];
  return firstOutcome([
    Promise.all(tasks).then(() => undefined),
    untilAborted(options.signal).then(() => ({ type: 'exit', ending: undefined })),
    run.ended.then((ending) => afterEnding(ending, { hasRun, isFounded: member.isFounded })),
    untilFoundingExpires(member),
    untilDisplaced(member, onCleared, options),
    untilRecoveryIsRequested(member, options),
  ]).finally(() => run.close());
}

/** Settles with the first outcome or error. A source that resolves with undefined leaves the decision to the others. */
function firstOutcome(sources: readonly Promise<Outcome | undefined>[]): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    for (const source of sources) source.then((outcome) => outcome && resolve(outcome), reject);
  });
}

/** Ends a run whose cluster is not founded in time, so that the member decides again how to start. */
async function untilFoundingExpires(member: Member): Promise<Outcome | undefined> {
  await sleep(member.io.clock, DECLARED_LIMITS.foundingMs);
  return member.isFounded ? undefined : { type: 'again' };
}

/** Ends a run that must give way to another cluster, and records that. Calls `onCleared` once it may serve clients. */
async function untilDisplaced(
  member: Member,
  onCleared: () => void,
  options: SupervisorOptions,
): Promise<Outcome | undefined> {
  const report = throttledLog(options, 'two clusters exist');
  const found = await awaitDisplacement(member, { declaration: () => tryToRead(options), onCleared, report });
  if (found === undefined) return undefined;
  await keepDisplacement(options.io.disk, options.config.dataDir, found);
  return { type: 'again' };
}

/** Ends a run without a quorum when `--recover-at` selects this member. */
async function untilRecoveryIsRequested(member: Member, options: SupervisorOptions): Promise<Outcome | undefined> {
  const advise = throttledLog(options, 'the quorum is lost');
  const isRequested = await awaitRecovery(member, { declaration: () => tryToRead(options), advise });
  return isRequested ? { type: 'recover' } : undefined;
}

/** Serves clients, but not before a recovery is complete and authentication is enabled, if those are asked for. */
async function serve(run: Run, options: SupervisorOptions): Promise<void> {
  const { rootPassword, logger, onWaiting } = options;
  const { member } = run;
  await finishRecovery(member, tryToRead(options)?.recoverAt);
  const applied = rootPassword === undefined ? undefined : applyRootPassword(member, rootPassword, logger);
  if (applied !== undefined && !member.machine.auth.enabled) {
    onWaiting('authentication is not enabled yet; that needs a quorum');
    await applied;
  }
  await Promise.all([applied, member.isStopping ? undefined : run.serve()]);
}

function afterEnding(ending: Ending, run: { readonly hasRun: boolean; readonly isFounded: boolean }): Outcome {
  if (ending.code === EXIT.removed) return { type: 'unusable', reason: REMOVED, isRemovedWhileRunning: run.hasRun };
  if (ending.action !== 'rebuild') return { type: 'exit', ending };
  return run.isFounded ? { type: 'unusable', reason: FORGOTTEN } : { type: 'again' };
}

async function afterFailedStart(error: unknown, config: MemberConfig, options: SupervisorOptions): Promise<Outcome> {
  const { io, logger } = options;
  // Without another member to copy from, the message and the exit code say more than a wait.
  if (config.forceNewCluster === true || config.initialCluster.every(({ name }) => name === config.name)) throw error;
  if (error instanceof ForgottenError) return { type: 'unusable', reason: FORGOTTEN };
  if (error instanceof ExitError && error.code === EXIT.removed) return { type: 'unusable', reason: REMOVED };
  if (error instanceof ExitError && error.code === EXIT.corrupt) {
    logger.error({ err: error.cause }, 'the log of this member is damaged');
    return { type: 'unusable', reason: 'the log of this member is damaged' };
  }
  if (!(error instanceof StoreError && error.code === 'MEMBER_NOT_FOUND')) throw error;
  // A voter that was added by hand may be needed for the quorum, so it must keep its ID.
  if (config.initialClusterState === 'existing' && (await rejoinId(io.disk, config.dataDir)) === undefined) throw error;
  return { type: 'unusable', reason: 'this member has not finished joining' };
}

/** Keeps a removed member out until the declaration changes, or until it is clear that nothing stops the process. */
async function awaitScaleDown(options: SupervisorOptions): Promise<void> {
  const { io, signal, onWaiting } = options;
  const { removedMs, roundMs } = DECLARED_LIMITS;
  const declared = tryToRead(options)?.members;
  const untilMs = io.clock.nowMs() + removedMs;
  while (!signal.aborted && io.clock.nowMs() < untilMs && isDeepStrictEqual(tryToRead(options)?.members, declared)) {
    onWaiting(`${REMOVED}; if it is still declared ${removedMs / 60_000} minutes after that, it joins again`);
    await sleep(io.clock, roundMs, signal);
  }
}

function tryToRead({ readDeclaration }: Pick<SupervisorOptions, 'readDeclaration'>): Declaration | undefined {
  try {
    return readDeclaration();
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

/** Returns a function that logs a reason if it is new, or was last logged long ago. */
function throttledLog({ io, logger }: SupervisorOptions, message: string): (reason: string) => void {
  let last: { readonly key: string; readonly atMs: number } | undefined;
  return (reason) => {
    // The time at which another cluster began varies with the delay of the network.
    const key = reason.replace(/(?<=was \w+ at )\S+/, '');
    if (last?.key === key && io.clock.nowMs() - last.atMs < DECLARED_LIMITS.repeatMs) return;
    last = { key, atMs: io.clock.nowMs() };
    logger.warn({ reason }, message);
  };
}

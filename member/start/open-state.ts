import type { Index } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { isAccused } from '../../storage/machine/alarms.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import { DamageReports } from '../background/damage-reports.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { loadingMeter } from '../progress.ts';
import { type FoundCheckpoint, readCheckpoint, removeCheckpoint } from './checkpoint.ts';
import { initialCheck } from './initial-check.ts';
import { damageMarkPath, recordedDamage } from './marks.ts';
import { type MemberMetadata, noteFormat } from './metadata.ts';
import { backendPlace, openBackends } from './open-backends.ts';
import { isDamage, type Rebuilt, rebuildBackend } from './rebuild-backend.ts';
import { type Loaded, type RestoredMachine, restoreMachine } from './restore-machine.ts';

interface OpenedState {
  readonly backends: BackendDirectory;
  readonly damage: DamageReports;
  readonly machine: Machine;
  readonly loaded: Loaded;
  readonly rebuilt?: Rebuilt;
}

/** The resources that are opened concurrently with the log. */
interface Opening {
  readonly damage: DamageReports;
  readonly backends: Promise<BackendDirectory>;
  readonly checkpoint: Promise<FoundCheckpoint | undefined>;
}

export function beginOpening(config: MemberConfig, io: MemberIo): Opening {
  const damage = new DamageReports();
  const backends = openBackends(config, io, damage);
  const checkpoint = readCheckpoint(io.disk, config.dataDir, planMemory(io.memoryLimitBytes).budgetBytes);
  // Prevent an unhandled rejection. The caller gets the error when it awaits.
  for (const opened of [backends, checkpoint]) opened.catch(() => undefined);
  return { damage, backends, checkpoint };
}

/**
 * Opens the backend and builds the machine from it. If that fails for damage, it takes another member's state. With a
 * state that loads but is known to be wrong, the member starts fenced, and repairs itself while it runs.
 * Errors: CORRUPT with a message for the operator.
 */
export async function openState(
  config: MemberConfig,
  io: MemberIo,
  log: { readonly identity: MemberMetadata; readonly logStart: Index; readonly opening: Opening },
): Promise<OpenedState> {
  const { identity, logStart } = log;
  const backendDir = backendPlace(config, io).dir;
  const state = await restoreState(config, io, log).catch((error: unknown) => {
    if (!isDamage(error)) throw error;
    return error;
  });
  if (state instanceof Error) {
    await removeCheckpoint(io.disk, config.dataDir);
    const rebuilt = await rebuildBackend(config, io, { identity, logStart, reason: state.message, backendDir });
    await io.disk.removeTree(damageMarkPath(config));
    return { ...(await restoreState(config, io, { identity, logStart })), rebuilt };
  }
  const reason = await whyNotToTrust(config, io, { ...state, identity });
  if (reason !== undefined) state.damage.report(new DiskError('CORRUPT', backendDir, reason));
  return state;
}

/**
 * Returns the reason to discard the restored state, if any. Errors: see initialCheck. On error, the state is closed.
 */
async function whyNotToTrust(
  config: MemberConfig,
  io: MemberIo,
  state: OpenedState & { readonly identity: MemberMetadata },
): Promise<string | undefined> {
  const { identity, machine, backends } = state;
  if (isAccused(machine, identity.memberId)) return 'this member has the alarm CORRUPT';
  try {
    // An operator who forces a new cluster has chosen this state.
    if (config.forceNewCluster === true) await io.disk.removeTree(damageMarkPath(config));
    const damage = await recordedDamage(io.disk, config);
    if (damage !== undefined) return damage;
    if (config.corruptChecks?.initial !== true || config.forceNewCluster === true) return undefined;
    return await initialCheck(config, io, { identity, machine, backend: backends.backend });
  } catch (error) {
    await backends.close();
    throw error;
  }
}

/** Opens the backend and restores the machine. */
async function restoreState(
  config: MemberConfig,
  io: MemberIo,
  log: { readonly identity: MemberMetadata; readonly logStart: Index; readonly opening?: Opening },
): Promise<OpenedState> {
  const { identity, logStart, opening = beginOpening(config, io) } = log;
  const { damage } = opening;
  let backends: BackendDirectory | undefined;
  try {
    backends = await opening.backends;
    const { machine, loaded } = await loadMachine(config, io, { identity, backends, found: await opening.checkpoint });
    if (machine.applied < logStart) {
      throw new StoreError('CORRUPT', `the backend ends at index ${machine.applied}, the log begins after ${logStart}`);
    }
    await noteFormat(io.disk, config.dataDir);
    return { backends, damage, machine, loaded };
  } catch (error) {
    await backends?.close().catch(() => undefined); // closing a damaged backend may fail too
    await opening.checkpoint.catch(() => undefined);
    throw error;
  }
}

/** Builds the machine, with the checkpoint if that is the backend's own. Any other is removed. */
async function loadMachine(
  config: MemberConfig,
  io: MemberIo,
  from: {
    readonly identity: MemberMetadata;
    readonly backends: BackendDirectory;
    readonly found: FoundCheckpoint | undefined;
  },
): Promise<RestoredMachine> {
  const { identity, backends, found } = from;
  const checkpoint = found?.isOf({ ...identity, backendNumber: backends.number }) ? found : undefined;
  const onBytes = loadingMeter(io, (await backends.backend.size()).totalBytes);
  const restored = await restoreMachine(backends.backend, config, {
    checkpoint,
    plan: planMemory(io.memoryLimitBytes),
    onBytes,
  });
  if (restored.loaded.checkpoint === undefined) await removeCheckpoint(io.disk, config.dataDir);
  return restored;
}

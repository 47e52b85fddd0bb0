import { StoreError } from '../../../base/store-error.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import { MemberRemovedError } from '../../../member/start/removed.ts';
import { type Joiner, joinStore, type StartedMember } from '../../../server/master/membership/join-store.ts';
import { removePredecessor } from '../../../server/master/membership/predecessor.ts';
import { SettingsFollower } from '../../../server/master/settings/follower.ts';
import { assertCanFollow, fetchSettings, foundSettings } from '../../../server/master/settings/start-check.ts';
import { type MasterRecord, writeRecord } from '../../../server/master/state/directory.ts';
import { finishReplacing } from '../../../server/master/state/keys/authorities.ts';
import { ensureLeaves } from '../../../server/master/state/keys/leaves.ts';
import { SECRETS_ENCRYPTION } from '../../../server/master/state/settings/secret-keys.ts';
import { type ClusterSettings, textIn } from '../../../server/master/state/settings/values.ts';
import type { SimProcess } from '../sim-member.ts';
import { LEAVES, loadCredentials, ModelApiServer } from './api-server.ts';
import { connect, connectLocally } from './clients.ts';
import { disturbStep } from './faults.ts';
import { prepareBlank } from './first-start.ts';
import { copyOf, SETTING, sealKeyOf, writeCopy } from './settings.ts';
import { type MasterProcess, PATHS, recordOf, type Site } from './site.ts';

interface Master {
  readonly site: Site;
  readonly process: MasterProcess;
  record: MasterRecord;
}

/** The configuration file of every master in half of the runs. */
const ENCRYPTING = { values: { [SECRETS_ENCRYPTION]: 'true' }, sources: { [SECRETS_ENCRYPTION]: 'file' } };

/** The service manager restarts a master after some time in this range. */
const RESTART_MS = { min: 500, max: 25_000 };

/** Runs `keelson server` under a service manager: the production protocols, composed as in server/master/run/run.ts. */
export async function runMasterProcess(site: Site, process: SimProcess): Promise<void> {
  const { machine, run } = process;
  const master = machine.name;
  site.processes.set(master, process);
  void run.died.then(async () => {
    if (site.processes.get(master) === process) site.processes.delete(master);
    site.record({ type: 'stopped', master });
    await site.world.clock.sleep(RESTART_MS.min + RESTART_MS.max * site.prng.unit() ** 4);
    machine.start();
  });
  const error = await serve(site, process).catch((caught: unknown) => caught);
  if (run.isOver) return;
  if (!(error instanceof ExitError || error instanceof StoreError)) throw error;
  site.say(master, `exits: ${error.message}`);
  if (error.message.includes('empty the directory')) site.overtaken.add(master);
  if (error.code === EXIT.removed) site.record({ type: 'removed', master, wasRequested: machine.isLeaving });
  machine.crash('process');
}

async function serve(site: Site, process: SimProcess): Promise<never> {
  const { machine, clock, disk } = process;
  const master = { site, process, record: recordOf(machine) ?? (await prepareBlank(site, process)) };
  await finishReplacing(PATHS, disk);
  await writeRecord(PATHS, master.record, disk);
  await ensureLeaves(LEAVES, { nowMs: clock.wallMs(), disk });
  await loadCredentials(site, process);
  const member = await startVoter(master);
  const { code, reason } = await Promise.race([member.ended, startParts(master, member).then(() => member.ended)]);
  throw new ExitError(code, reason);
}

async function startParts(master: Master, { kv }: StartedMember): Promise<void> {
  const { site, process } = master;
  const { clock, disk, machine } = process;
  const { name, peerUrl, state } = master.record;
  const logger = createLogger(master);
  const overrides = site.world.plan.seed % 2 === 0 ? ENCRYPTING : { values: {}, sources: {} };
  const starting = { kv, clock, overrides, sealKey: sealKeyOf(machine), copy: copyOf(machine) };
  const start = await (state === 'founding' ? foundSettings(starting, PATHS.pki) : fetchSettings(starting));
  await keepSettings(master, start.copy);
  const server = new ModelApiServer(site, process, kv, start.running);
  await server.start();
  await updateRecord(master, { state: 'member' });
  const follower = new SettingsFollower(
    {
      kv,
      clock,
      logger,
      name,
      peerUrl,
      sealKey: () => sealKeyOf(machine),
      overrides: () => overrides,
      isProven: () => true,
      keep: (settings) => keepSettings(master, settings),
      apply: (settings) => server.restart(settings),
    },
    start,
  );
  startUpkeep({
    clock,
    disk,
    kv,
    server,
    logger,
    tasks: [{ failure: 'cannot follow the settings', run: async () => void (await follower.follow()) }],
    paths: PATHS,
    leaves: LEAVES,
    record: () => master.record,
    updateRecord: (change) => updateRecord(master, change),
    audit: async () => undefined,
  });
}

function keepSettings({ site, process, record }: Master, settings: ClusterSettings): Promise<void> {
  const value = textIn(settings.values, SETTING);
  const unable = site.voters.filter(({ ID }) => value.endsWith(`-${ID.toString(16)}`)).map(({ name }) => name);
  site.record({ type: 'adopted', master: record.name, version: settings.version, value, unable });
  return writeCopy(process, settings);
}

async function startVoter(master: Master): Promise<StartedMember> {
  const { site, process, record } = master;
  if (record.state === 'member' || record.state === 'founding') return startMember(master);
  const joiner: Joiner = {
    clock: process.clock,
    cluster: connect(site, process, record.others),
    connect: (...urls) => connect(site, process, urls),
    names: [record.name],
    peerUrl: record.peerUrl,
    check: (kv) =>
      assertCanFollow({ kv, sealKey: sealKeyOf(master.process.machine), copy: copyOf(master.process.machine) }),
    mayVote: record.state === 'promoting',
    record: (change) => updateRecord(master, change),
    start: async (initialCluster) => {
      if (initialCluster !== undefined) await discardStore(master);
      return startMember(master, initialCluster);
    },
    say: (line) => site.say(record.name, line),
  };
  if (record.predecessor !== undefined) await removePredecessor(joiner, record.predecessor);
  await updateRecord(master, { predecessor: undefined });
  return joinStore(joiner);
}

async function discardStore({ site, process, record: { name } }: Master): Promise<void> {
  const voters = site.voters.map(({ ID }) => ID.toString(16));
  site.record({ type: 'discarded', master: name, memberId: site.memberIds.get(name) ?? '', voters });
  await process.discard(PATHS.store);
  site.world.raft.forget(name);
}

async function startMember({ site, process, record }: Master, peers = record.peers): Promise<StartedMember> {
  const { name, peerUrl, state } = record;
  const initialCluster = (peers || `${name}=${peerUrl}`).split(',').map((pair) => {
    const [peer = '', ...peerUrls] = pair.split('=');
    return { name: peer, peerUrls };
  });
  const { member, client } = await process
    .startMember({
      dataDir: PATHS.store,
      initialCluster,
      initialClusterState: state === 'founding' ? 'new' : 'existing',
      ...(state === 'founding' && { initialClusterToken: site.prng.uuid() }),
    })
    .catch((error: unknown) => {
      throw error instanceof MemberRemovedError ? new ExitError(EXIT.removed, 'removed') : error;
    });
  site.memberIds.set(name, member.id.toString(16));
  site.record({ type: 'started', master: name, clusterId: member.clusterId.toString(16) });
  return {
    kv: connectLocally(site, process, client),
    ended: member.ended.then(({ type }) => ({ code: type === 'removed' ? EXIT.removed : EXIT.failure, reason: type })),
    close: () => member.stop(),
  };
}

async function updateRecord(master: Master, change: Partial<MasterRecord>): Promise<void> {
  const record = { ...master.record, ...change };
  if (JSON.stringify(record) === JSON.stringify(master.record)) return;
  master.record = await writeRecord(PATHS, record, master.process.disk);
  if (change.state !== undefined) master.site.say(record.name, `records the state ${change.state}`);
}

/** A protocol logs before it acts, so a line is also a step. */
function createLogger({ site, process: { machine, run } }: Master): Upkeep['logger'] {
  const log = (fields: object, message: string): void => {
    if (run.isOver) return;
    site.say(machine.name, `${message} ${'err' in fields ? String(fields.err) : JSON.stringify(fields)}`);
    if (!('err' in fields)) disturbStep(site, machine, { name: 'that step', weight: 3 });
  };
  return { debug: () => undefined, info: log, warn: log, error: log };
}

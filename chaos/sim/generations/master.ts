import { planRestore } from '../../../backup/read/plan.ts';
import { fromAnyBase, restoreInto } from '../../../backup/read/restore.ts';
import { Archiver } from '../../../backup/write/archiver.ts';
import { utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import { StoreError } from '../../../base/store-error.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import { raiseRevision } from '../../../member/clients/raise-revision.ts';
import type { MemberConfig } from '../../../member/config.ts';
import type { MemberEvent } from '../../../member/observer.ts';
import { MemberRemovedError } from '../../../member/start/removed.ts';
import { foundWithRows } from '../../../member/start/restore-etcd-file.ts';
import { followGeneration } from '../../../server/archive/archiver.ts';
import { CALL } from '../../../server/host/limits.ts';
import { retry } from '../../../server/host/wait.ts';
import { GenerationGuard } from '../../../server/master/generation/guard.ts';
import { readGeneration } from '../../../server/master/generation/records.ts';
import { Scout } from '../../../server/master/generation/scout.ts';
import { checkStart, type GenerationHost, synchronize } from '../../../server/master/generation/start.ts';
import { Reconcilers } from '../../../server/master/reconciler/reconciler.ts';
import { readArchiveEvidence } from '../../../server/master/recovery/archive-evidence.ts';
import { commitPlan } from '../../../server/master/recovery/commit.ts';
import { combine } from '../../../server/master/recovery/evidence.ts';
import { RECOVERY_LIMITS } from '../../../server/master/recovery/limits.ts';
import { planGeneration, type Source, storedGeneration } from '../../../server/master/recovery/plan.ts';
import { readRecords, viewOf } from '../../../server/master/recovery/point.ts';
import { firstRevision } from '../../../server/master/recovery/revision.ts';
import { initialSettings } from '../../../server/master/settings/convert.ts';
import type { MasterRecord } from '../../../server/master/state/directory.ts';
import { pathsOf } from '../../../server/master/state/directory.ts';
import {
  FIRST,
  type Generation,
  hasBegun,
  resumeGeneration,
} from '../../../server/master/state/generation/generation.ts';
import { createAuthorities } from '../../../server/master/state/keys/authorities.ts';
import { REGISTRATIONS, readRegistrations, registrationOf } from '../../../server/master/state/registration.ts';
import { commit } from '../../../server/master/state/store.ts';
import type { Side } from '../../checkers/generations.ts';
import { SimMember, type SimProcess } from '../sim-member.ts';
import type { Region } from './region.ts';

export const SEAL_KEY = '1'.repeat(64);
/** Nothing of them reaches the store, so they do not make a run differ. */
const KEYS = { place: 'pki', authorities: createAuthorities(Date.UTC(2026, 0)) };
const PATHS = pathsOf('/master');
const RESTART_MS = 2000;
const UNREACHABLE = { listenPeerAddresses: [] };

/** A machine that runs the production protocol between generations, composed as in server/master/run/generation.ts. */
export class SimMaster {
  readonly name: string;
  readonly machine: SimMember;
  readonly #region: Region;
  side: Side = 'original';
  hasArchive = true;
  /** What the operator does on it before its next start. */
  task: 'restore' | 'recover' | undefined;
  wasInterrupted = false;
  /** Reports whether it is within reach of a successor. */
  canKnow = (): boolean => false;
  /** Reports whether its cluster has run since its successor began. */
  isOverruled = (): boolean => false;
  guard: GenerationGuard | undefined;
  /** Why its member last stopped by itself. */
  ending: MemberEvent | undefined;
  #isEnabled = false;

  /** `founders` are the masters of its cluster, including itself. */
  constructor(region: Region, { name, founders }: { readonly name: string; readonly founders: readonly string[] }) {
    const { clock, network, prng, plan, violations } = region.world;
    this.name = name;
    this.#region = region;
    const config: MemberConfig = {
      ...{ name, dataDir: PATHS.store, serverVersion: '3.6.0', tickMs: plan.tickMs },
      listenPeerAddresses: [`${name}:2380`],
      advertisePeerUrls: [urlOf(name, 2380)],
      advertiseClientUrls: [urlOf(name, 2379)],
      initialCluster: founders.map((each) => ({ name: each, peerUrls: [urlOf(each, 2380)] })),
      initialClusterState: 'new',
      initialClusterToken: 'sim',
      limits: { ...plan.limits, foundingListenMs: 0 },
    };
    const ignore = (): void => undefined;
    this.machine = new SimMember({
      ...{ config, clock, network, prng, onEvent: ignore, onStarted: ignore },
      onChange: (_, type) => {
        region.world.note(() => `${name} ${type}`, { type, member: name });
        if (type !== 'down') return;
        region.serving.delete(name);
        clock.after(RESTART_MS, () => this.#isEnabled && this.machine.start());
      },
      onStartFailed: (_machine, _run, error) => violations.push(`${name} failed: ${(error as Error).stack}`),
    });
    this.machine.program = (process) => this.#run(process);
  }

  get record(): MasterRecord {
    const { name, machine } = this;
    const content = machine.disk.contentOf(PATHS.record);
    const others = machine.config.initialCluster.flatMap((each) => (each.name === name ? [] : urlOf(each.name, 2379)));
    const own = {
      name,
      address: name,
      apiUrl: urlOf(name, 6443),
      clientUrl: urlOf(name, 2379),
      peerUrl: urlOf(name, 2380),
    };
    const known = content && (JSON.parse(utf8Text(content)) as MasterRecord);
    return { formatVersion: 1, state: 'founding', others, shared: {}, ...known, ...own };
  }

  /** Starts it under a service manager. */
  enable(): void {
    this.#isEnabled = true;
    this.machine.start();
  }

  switchOff(): void {
    this.#isEnabled = false;
    this.wasInterrupted = true;
    this.machine.crash('power');
  }

  /** Does what `keelson cluster resume` does, while it is off. */
  async resume(): Promise<void> {
    const { generation = FIRST, successors = [] } = this.record.lineage ?? {};
    const nowMs = this.#region.world.clock.wallMs() + this.machine.wallOffsetMs;
    const revision = firstRevision(Math.max(0, ...successors.map((each) => each.firstRevision ?? 0)), nowMs);
    const record = {
      ...this.record,
      lineage: { generation: resumeGeneration(generation, successors, nowMs), resumed: { revision } },
    };
    await this.machine.disk.writeFileAtomically(PATHS.record, utf8Bytes(JSON.stringify(record)));
    this.#region.record({ type: 'released', master: this.name });
  }

  async #run(process: SimProcess): Promise<void> {
    const error = await this.#serve(process).catch((caught: unknown) => caught);
    if (process.run.isOver) return;
    if (!(error instanceof ExitError || error instanceof MemberRemovedError)) throw error;
    this.#region.world.note(() => `${this.name} exits: ${error.message}`);
    if (this.record.lineage?.successors !== undefined)
      this.#region.record({ type: 'fenced', master: this.name, wasInterrupted: this.wasInterrupted });
    if (!(error instanceof ExitError) || error.code !== EXIT.failure) this.#isEnabled = false;
    this.machine.crash('process');
  }

  async #serve(process: SimProcess): Promise<ExitError> {
    const { name } = this;
    const region = this.#region;
    const { disk, clock } = process;
    const host = this.#hostOf(process);
    await disk.makeDirectory(PATHS.root);
    if (this.task !== undefined)
      await (this.task === 'restore' ? this.#restore(process) : this.#recover(process, host));
    this.task = undefined;
    const { lineage } = host.record();
    if (lineage?.pending !== undefined || (lineage === undefined && (await disk.exists(PATHS.store)))) {
      const started = await process.startMember(UNREACHABLE);
      await this.#begin(process, { ...started, host, kind: lineage === undefined ? 'restore' : 'recovery' });
      await started.member.stop();
    }
    const couldKnow = this.canKnow();
    const readStored = async (): Promise<Generation> => {
      const { member, client } = await process.startMember(UNREACHABLE);
      return (await readGeneration(client).finally(() => member.stop())).generation;
    };
    const survey = await checkStart(host, readStored);
    if (this.isOverruled()) region.record({ type: 'released', master: name });
    region.record({ type: 'served', master: name, couldKnow: couldKnow && this.canKnow() });
    const { member, client: kv } = await process.startMember({});
    if (lineage?.resumed !== undefined) await this.#begin(process, { member, client: kv, host, kind: 'resume' });
    region.serving.set(name, kv);
    const archiver = this.hasArchive
      ? new Archiver(member, {
          archive: region.archiveOn(region.openStore(process)),
          logger: host.logger,
          ...followGeneration(member),
        })
      : undefined;
    await synchronize(host, kv, { mayWrite: false }).catch(() => undefined);
    const timeline = (): number => (member.isLeader ? (archiver?.status().timeline ?? 0) : 0);
    this.guard = new GenerationGuard(host, { kv, timeline, hasLeader: () => member.leader !== 0n }, survey);
    void new Reconcilers({ clock, logger: host.logger, kv }).start(...this.guard.reconcilers);
    await host.updateRecord({ state: 'member' });
    const register = async (): Promise<void> => {
      while (await registerApiServer(kv, host.record()).then(() => false, Boolean)) await sleep(clock, 1000);
    };
    void register();
    const ended = member.ended.then((event) => {
      this.ending = event;
      return new ExitError(EXIT.removed, JSON.stringify(event));
    });
    return Promise.race([this.guard.superseded, ended]);
  }

  async #restore({ io }: SimProcess): Promise<void> {
    const archive = this.#region.archiveOn(this.#region.objects);
    const plan = await planRestore(archive, { type: 'latest' });
    await io.disk.makeDirectory(PATHS.store);
    await fromAnyBase(plan, (base) =>
      foundWithRows(this.machine.config, io, (backend) =>
        restoreInto(plan, base, { archive, backend, raiseTo: undefined, dropAuth: false }),
      ),
    );
  }

  async #recover(process: SimProcess, host: GenerationHost): Promise<void> {
    const { lineage, others } = host.record();
    await host.updateRecord({ lineage: { ...lineage, pending: { formerUrls: others } } });
    const { member } = await process.startMember({ ...UNREACHABLE, forceNewCluster: true });
    await member.stop();
    await host.updateRecord({ others: [] });
  }

  /** Plans and commits a generation, as server/master/recovery does with a directory's keys and settings. */
  async #begin(
    process: SimProcess,
    {
      member,
      client: kv,
      host,
      kind,
    }: Pick<Awaited<ReturnType<SimProcess['startMember']>>, 'member' | 'client'> &
      Pick<Source, 'kind'> & { readonly host: GenerationHost },
  ): Promise<void> {
    const { clock, io } = process;
    const { lineage } = host.record();
    const attempt = async (): Promise<void> => {
      await kv.memberList({ linearizable: true });
      const view = await viewOf(kv);
      const point = { ...view, records: await readRecords(view.under) };
      if (kind === 'resume' && hasBegun(storedGeneration(point.records), lineage?.generation ?? FIRST)) return;
      const archive = this.#region.archiveOn(this.#region.openStore(process));
      const read = async () =>
        readArchiveEvidence(archive, await archive.timelines(), { ...point, sealKey: SEAL_KEY, belongsTo: () => true });
      const evidence = (this.hasArchive && (await read().catch(() => undefined))) || combine([]);
      const source = { kind, lineage, keys: KEYS, settings: initialSettings({}) };
      const how = { nowMs: clock.wallMs(), random: io.random, findFault: async () => undefined };
      const plan = await planGeneration({ source, point, evidence }, how);
      if (!(await commitPlan({ kv, raiseRevision: (request) => raiseRevision(member, request) }, plan)))
        throw new StoreError('UNKNOWN');
    };
    await retry(clock, attempt, { timeoutMs: RECOVERY_LIMITS.quorumMs });
    await host.updateRecord({ lineage: { generation: (await readGeneration(kv)).generation } });
  }

  #hostOf(process: SimProcess): GenerationHost {
    const { clock, disk } = process;
    const region = this.#region;
    const log = (fields: object, message: string): void =>
      region.world.note(() => `${this.name}: ${message} ${'err' in fields ? fields.err : JSON.stringify(fields)}`);
    const scout = new Scout({
      clock,
      connect: (url) => region.connect(process, url),
      openArchive: () => (this.hasArchive ? { store: region.openStore(process), sealKey: SEAL_KEY } : undefined),
    });
    let { record } = this;
    let written = Promise.resolve();
    const update = async (change: Partial<MasterRecord>): Promise<void> => {
      const text = JSON.stringify({ ...record, ...change });
      if (text !== JSON.stringify(record)) await disk.writeFileAtomically(PATHS.record, utf8Bytes(text));
      record = JSON.parse(text);
    };
    return {
      ...{ root: PATHS.root, clock, scout },
      logger: { info: log, warn: log, error: log },
      record: () => record,
      updateRecord: (change) => (written = written.then(() => update(change))),
    };
  }
}

async function registerApiServer(kv: KvClient, record: MasterRecord): Promise<void> {
  if (!(await readRegistrations(kv, CALL)).has(record.peerUrl))
    await commit(kv, [REGISTRATIONS.put(registrationOf(record), record.peerUrl)]);
}

const urlOf = (name: string, port: number): string => `http://${name}:${port}`;

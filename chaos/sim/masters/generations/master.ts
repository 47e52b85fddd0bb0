import { planRestore } from '../../../../backup/read/plan.ts';
import { fromAnyBase, raisedRevision, restoreInto } from '../../../../backup/read/restore.ts';
import { Archiver } from '../../../../backup/write/archiver.ts';
import { utf8Bytes, utf8Text } from '../../../../base/bytes.ts';
import { EXIT, ExitError } from '../../../../config/usage-error.ts';
import { sleep } from '../../../../io/timers.ts';
import type { MemberConfig } from '../../../../member/config.ts';
import type { MemberFact } from '../../../../member/observer.ts';
import { MemberRemovedError } from '../../../../member/start/removed.ts';
import { foundWithRows } from '../../../../member/start/restore-etcd-file.ts';
import type { MasterRecord } from '../../../../server/master/directory.ts';
import { FIRST, type Generation, overtake } from '../../../../server/master/generation/generation.ts';
import { GenerationGuard } from '../../../../server/master/generation/guard.ts';
import { readGeneration } from '../../../../server/master/generation/records.ts';
import { Scout } from '../../../../server/master/generation/scout.ts';
import { checkStart, completeGeneration, type GenerationHost } from '../../../../server/master/generation/start.ts';
import { registerApiServer } from '../../../../server/master/status/registration.ts';
import type { Side } from '../../../checkers/generations.ts';
import { SimMember, type SimProcess } from '../../sim-member.ts';
import { PATHS } from '../site.ts';
import type { Region } from './region.ts';

export const SEAL_KEY = '1'.repeat(64);
const RESTART_MS = 2000;
const UNREACHABLE = { listenPeerAddresses: [] };

/** A machine that runs the production protocol between generations, composed as in server/master/generation/part.ts. */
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
  ending: MemberFact | undefined;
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
      ...{ config, clock, network, prng, onFact: ignore, onStarted: ignore },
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
    const record = { ...this.record, lineage: { generation: overtake(generation, successors, nowMs) } };
    await this.machine.disk.writeFileAtomically(PATHS.record, utf8Bytes(JSON.stringify(record)));
    this.#region.record({ type: 'released', master: this.name });
  }

  async #run(process: SimProcess): Promise<void> {
    const error = await this.#serve(process).catch((caught: unknown) => caught);
    if (process.run.isOver) return;
    if (!(error instanceof ExitError || error instanceof MemberRemovedError)) throw error;
    this.#region.world.note(() => `${this.name} exits: ${error.message}`);
    if (this.record.lineage?.successors !== undefined)
      this.#region.record({ type: 'yielded', master: this.name, wasInterrupted: this.wasInterrupted });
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
    const couldKnow = this.canKnow();
    const readStored = async (): Promise<Generation> => {
      const { member, client } = await process.startMember(UNREACHABLE);
      return (await readGeneration(client).finally(() => member.stop())).generation;
    };
    const survey = await checkStart(host, { hasStore: await disk.exists(PATHS.store), readStored });
    if (this.isOverruled()) region.record({ type: 'released', master: name });
    region.record({ type: 'served', master: name, couldKnow: couldKnow && this.canKnow() });
    const { member, client: kv } = await process.startMember({});
    region.serving.set(name, kv);
    const archiver = this.hasArchive
      ? new Archiver(member, { archive: region.archiveOn(region.openStore(process)), logger: host.logger })
      : undefined;
    await completeGeneration(host, kv, survey);
    const timeline = (): number => (member.isLeader ? (archiver?.status().timeline ?? 0) : 0);
    this.guard = new GenerationGuard(host, { kv, timeline, hasLeader: () => member.leader !== 0n }, survey);
    await host.updateRecord({ state: 'member' });
    const register = async (): Promise<void> => {
      while (await registerApiServer(kv, host.record()).then(() => false, Boolean)) await sleep(clock, 1000);
    };
    void register();
    const ended = member.ended.then((fact) => {
      this.ending = fact;
      return new ExitError(EXIT.removed, JSON.stringify(fact));
    });
    return Promise.race([this.guard.superseded, ended]);
  }

  async #restore({ io }: SimProcess): Promise<void> {
    const archive = this.#region.archiveOn(this.#region.objects);
    const plan = await planRestore(archive, { type: 'latest' });
    await io.disk.makeDirectory(PATHS.store);
    await fromAnyBase(plan, (base) =>
      foundWithRows(this.machine.config, io, (backend) =>
        restoreInto(plan, base, { archive, backend, raiseTo: raisedRevision(plan, 1e6), dropAuth: false }),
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

  #hostOf(process: SimProcess): GenerationHost {
    const { clock, disk, io } = process;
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
      ...{ root: PATHS.root, clock, random: io.random, scout },
      logger: { debug: () => undefined, info: log, warn: log, error: log },
      record: () => record,
      updateRecord: (change) => (written = written.then(() => update(change))),
    };
  }
}

const urlOf = (name: string, port: number): string => `http://${name}:${port}`;

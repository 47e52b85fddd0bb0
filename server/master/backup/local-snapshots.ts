import { join } from 'node:path';
import { sizeText } from '../../../base/size-text.ts';
import { createFailure } from '../../../config/usage-error.ts';
import { currentHeader } from '../../../etcd-client/current-header.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { writeSnapshotFile } from '../../../history/archive/snapshot-file.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { freeBytesAt } from '../../../member/member-io.ts';
import type { MetricSample } from '../../../member/observer.ts';
import { listIfFolder } from '../../../member/start/own-files.ts';
import { readCertificates, writeCertificates } from '../../archiver/certificates.ts';
import { CALL } from '../../host/limits.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import type { MasterMachine } from '../state/directory.ts';
import { SNAPSHOT_LIMITS as LIMITS, SNAPSHOT_METRIC } from './limits.ts';

/** The folder of a complete snapshot. The number gives the order, because the clock may be wrong. */
const NAME = /^(\d{6})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
/** The folder of a snapshot that is being written. */
const PARTIAL = '.partial';

interface Saved {
  readonly name: string;
  readonly number: number;
  readonly timeMs: number;
}

export interface LocalSnapshotOptions {
  readonly machine: MasterMachine;
  readonly kv: KvClient;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Returns 0 while no snapshots are wanted. */
  readonly intervalMs: () => number;
}

/** Saves snapshots with the keys that restore them in a master's directory. They yield their space to the store. */
export class LocalSnapshots implements Reconciler {
  readonly name = 'local-snapshots';
  readonly inputs: Reconciler['inputs'];
  readonly #options: LocalSnapshotOptions;
  readonly #directory: string;
  /** Oldest first. */
  #saved: readonly Saved[] = [];
  /** The size of the last attempt, so that one that cannot fit is not begun again and again. */
  #sizeBytes = 0;

  constructor(options: LocalSnapshotOptions) {
    this.#options = options;
    this.#directory = join(options.machine.root, 'local-snapshots');
    this.inputs = { local: options.intervalMs, everyMs: LIMITS.checkMs };
  }

  /** Errors: StoreError; DiskError; ExitError if the disk or the keys allow no snapshot. */
  async reconcile(): Promise<void> {
    const { machine, intervalMs } = this.#options;
    this.#saved = machine.files.exists(this.#directory) ? await this.#list() : [];
    const newest = this.#saved.at(-1);
    const ageMs = newest === undefined ? Number.POSITIVE_INFINITY : Math.abs(machine.clock.wallMs() - newest.timeMs);
    if (intervalMs() > 0 && ageMs >= intervalMs()) await this.#save();
    else if (this.#saved.length > 1) await this.#makeSpace(await this.#reserveBytes());
  }

  metrics(): readonly MetricSample[] {
    const newest = this.#saved.at(-1);
    const ageMs = newest && Math.max(0, this.#options.machine.clock.wallMs() - newest.timeMs);
    return localSnapshotMetrics(ageMs === undefined ? undefined : { count: this.#saved.length, ageMs });
  }

  async #list(): Promise<readonly Saved[]> {
    const { disk } = this.#options.machine;
    await disk.removeTree(join(this.#directory, PARTIAL));
    const names = (await listIfFolder(disk, this.#directory)) ?? [];
    return names
      .filter((name) => NAME.test(name))
      .map((name) => ({
        name,
        number: Number.parseInt(name, 10),
        timeMs: Date.parse(name.replace(NAME, '$2-$3-$4T$5:$6:$7Z')) || 0,
      }));
  }

  async #save(): Promise<void> {
    const { machine, kv, logger } = this.#options;
    const { disk } = machine;
    // A master without a quorum would replace its snapshots with copies of one outdated state.
    await currentHeader(kv, CALL);
    const reserveBytes = await this.#reserveBytes();
    const requireSpace = async (sizeBytes: number): Promise<void> => {
      if (await this.#makeSpace(reserveBytes + sizeBytes)) return;
      throw createFailure(`a local snapshot would leave less than ${sizeText(reserveBytes)} free in ${machine.root}`);
    };
    await requireSpace(this.#sizeBytes);
    const time = new Date(machine.clock.wallMs()).toISOString().replace(/[-:]|\.\d+/g, '');
    const name = `${String((this.#saved.at(-1)?.number ?? 0) + 1).padStart(6, '0')}-${time}`;
    const partial = join(this.#directory, PARTIAL);
    let checkedBytes = Number.POSITIVE_INFINITY;
    const beforeWrite = async (remainingBytes: number): Promise<void> => {
      if (checkedBytes - remainingBytes < LIMITS.checkBytes) return;
      if (checkedBytes === Number.POSITIVE_INFINITY) this.#sizeBytes = remainingBytes;
      checkedBytes = remainingBytes;
      await requireSpace(remainingBytes);
    };
    try {
      await disk.makeDirectory(partial);
      const call = { timeoutMs: LIMITS.durationMs };
      await writeSnapshotFile(join(partial, 'snapshot.db'), { kv, disk, call, beforeWrite });
      // The keys must be at least as new as the data.
      const keys = await readCertificates({ layout: 'master', path: machine.pki }, machine);
      if (keys.size === 0) throw createFailure(`the files in ${machine.pki} are not confirmed yet`);
      await writeCertificates(keys, join(partial, 'pki'), disk);
      await disk.syncDirectory(partial);
      await disk.rename(partial, join(this.#directory, name));
      await disk.syncDirectory(this.#directory);
    } finally {
      await disk.removeTree(partial);
    }
    logger.info({ directory: join(this.#directory, name) }, 'saved a local snapshot');
    this.#saved = await this.#list();
    while (this.#saved.length > LIMITS.count) await this.#removeOldest();
  }

  async #reserveBytes(): Promise<number> {
    const { dbSize } = await this.#options.kv.status(CALL);
    return Math.max(LIMITS.freeDiskBytes, LIMITS.freeStores * dbSize);
  }

  /** Deletes snapshots, except the newest, until the disk has that much free space. Reports whether it has. */
  async #makeSpace(neededBytes: number): Promise<boolean> {
    const { machine, logger } = this.#options;
    const io = await machine.openStorage();
    while ((await freeBytesAt(io, machine.root)) < neededBytes) {
      if (this.#saved.length <= 1) return false;
      logger.warn({ snapshot: this.#saved[0]?.name }, 'deleting a local snapshot, because the disk is nearly full');
      await this.#removeOldest();
    }
    return true;
  }

  async #removeOldest(): Promise<void> {
    const [oldest, ...rest] = this.#saved;
    if (oldest !== undefined) await this.#options.machine.disk.removeTree(join(this.#directory, oldest.name));
    this.#saved = rest;
  }
}

/** Returns the metrics of a master's local snapshots, or none if it has none. */
export function localSnapshotMetrics(
  saved: { readonly count: number; readonly ageMs: number } | undefined,
): readonly MetricSample[] {
  if (saved === undefined) return [];
  return [
    { name: `${SNAPSHOT_METRIC}s`, type: 'gauge', value: saved.count, help: "Snapshots in the master's directory." },
    {
      name: `${SNAPSHOT_METRIC}_age_seconds`,
      type: 'gauge',
      value: saved.ageMs / 1000,
      help: 'Age of the newest local snapshot.',
    },
  ];
}

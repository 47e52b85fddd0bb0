/** Leaves a note in each archive that this master has stopped using, as evidence for a later recovery. */

import { join } from 'node:path';
import type { Archive } from '../../../backup/archive.ts';
import { type Destination, recordDeparture } from '../../../backup/departure.ts';
import { messageOf } from '../../../base/error-message.ts';
import { locationOf } from '../../archiver/archiver.ts';
import type { OpenMember } from '../../member/open.ts';
import { DEPARTURE_LIMITS as LIMITS } from '../backup/limits.ts';
import { keysIn, nameArchive, urlIn, withKeys } from '../backup/naming.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import { archiveIn } from '../settings/archive.ts';
import type { LocalSettings } from '../settings/local.ts';
import { parseChecked, readTextIfAny, writeChecked } from '../state/checked-files.ts';
import { readState } from '../state/cluster.ts';
import type { Master } from '../state/master.ts';
import type { Values } from '../state/settings/values.ts';
import { useArchive } from './gather.ts';

/** The file in `settings/` that lists the former archives. A restore does not bring it back, so a trial writes no note. */
const FORMER_FILE = 'former-archives.json';

interface Former {
  /** Its URL and its keys. */
  readonly values: Values;
  readonly leftMs: number;
  /** Set if its note says that the backup is off. It gets another one when that changes. */
  readonly knowsOff?: true;
}

type Member = Pick<OpenMember, 'kv' | 'backup'>;

/** Compares the archives in use from run to run, and so covers commands, flags and reverted changes alike. */
export class FormerArchives implements Reconciler {
  readonly name = 'former-archives';
  readonly inputs: Reconciler['inputs'];
  readonly #master: Master;
  readonly #member: Member;
  readonly #local: LocalSettings;
  readonly #path: string;
  #used: readonly Values[];
  #former: readonly Former[];
  #triedAtMs = Number.NEGATIVE_INFINITY;
  readonly #reported = new WeakSet<Former>();

  constructor(master: Master, { member, local }: { readonly member: Member; readonly local: LocalSettings }) {
    const { root, files } = master.machine;
    this.#master = master;
    this.#member = member;
    this.#local = local;
    this.#path = join(root, 'settings', FORMER_FILE);
    this.#former = parseChecked<{ former: readonly Former[] }>(readTextIfAny(this.#path, files))?.former ?? [];
    this.#used = this.#findUsed();
    this.inputs = {
      local: () => [local.copy.version, member.backup.status()?.timelineId],
      everyMs: LIMITS.leastRetryMs,
    };
  }

  /** Errors: DiskError; StoreError. */
  async reconcile(): Promise<void> {
    const { clock } = this.#master.machine;
    const { values, version } = this.#local.copy;
    this.#track();
    await this.#save();
    const due = this.#former.filter(({ knowsOff }) => knowsOff !== true || urlIn(values) !== '');
    const newest = due.at(-1);
    // A later upload would void the note.
    if (newest === undefined || this.#member.backup.isMoving) return;
    const pauseMs = Math.min(LIMITS.mostRetryMs, LIMITS.retryShare * (clock.wallMs() - newest.leftMs));
    if (clock.nowMs() - this.#triedAtMs < pauseMs) return;
    // The copy of a master that has been down may name an archive that the cluster has left in turn.
    const { record } = await readState(this.#member.kv);
    if (record?.version !== version || record.changeVersion !== undefined) return;
    this.#triedAtMs = clock.nowMs();
    const visited = this.#former.map((former) => (due.includes(former) ? this.#visit(former, values) : [former]));
    this.#former = (await Promise.all(visited)).flat();
    await this.#save();
  }

  /** Returns the cluster's archive, and the one in which this master has found its timeline. */
  #findUsed(): readonly Values[] {
    const { backup } = this.#member;
    const { values } = this.#local.copy;
    const used = new Map([[urlIn(values), keysIn(values)]]);
    const own = backup.status()?.timelineId === undefined ? undefined : backup.settings;
    if (own !== undefined) used.set(own.url, [...own.keys, ...(used.get(own.url) ?? [])]);
    return [...used].flatMap(([url, keys]) => (url === '' ? [] : [withKeys(url, keys)]));
  }

  #track(): void {
    const used = this.#findUsed();
    const leftMs = Math.floor(this.#master.machine.clock.wallMs());
    this.#former = [...this.#former, ...this.#used.map((values) => ({ values, leftMs }))]
      .filter(({ values }) => !used.some((each) => urlIn(each) === urlIn(values)))
      .slice(-LIMITS.formerArchives);
    this.#used = used;
  }

  async #save(): Promise<void> {
    const { disk, files } = this.#master.machine;
    if (this.#former.length > 0) await writeChecked(this.#path, { former: this.#former }, disk);
    else if (files.exists(this.#path)) await disk.remove(this.#path);
  }

  /** Tries to write the note, and returns the archive if it must be remembered. */
  async #visit(former: Former, current: Values): Promise<readonly Former[]> {
    const { machine, logger } = this.#master;
    const to = { url: urlIn(current), keyId: keysIn(current)[0]?.id.toString('hex') ?? '' };
    const archive = nameArchive(former.values);
    try {
      if (to.url !== '' && locationOf(archiveIn(current)) === locationOf(archiveIn(former.values))) return [];
      await useArchive(former.values, (opened) => this.#write(opened, to), { host: machine, timeoutMs: LIMITS.noteMs });
      logger.info({ archive }, 'recorded in a former archive that the cluster has left it');
      return to.url === '' ? [{ ...former, knowsOff: true }] : [];
    } catch (cause) {
      const error = messageOf(cause);
      const isOver = machine.clock.wallMs() - former.leftMs > LIMITS.noteEndMs;
      if (isOver || !this.#reported.has(former)) {
        logger.warn(
          { archive, error, retries: !isOver },
          'cannot record in a former archive that the cluster has left it',
        );
        this.#reported.add(former);
      }
      return isOver ? [] : [former];
    }
  }

  async #write(archive: Archive, to: Destination): Promise<void> {
    const timelines = await archive.timelines();
    if (timelines.length === 0) throw new Error('it is empty, or not mounted');
    const own = await this.#member.backup.findOwn(timelines);
    if (own !== undefined) await recordDeparture(archive, own, to);
  }
}

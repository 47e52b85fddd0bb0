import type { MemberId } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { PeerMemberStatus } from '../../proto/gen/peer.ts';
import { MVCC_LIMITS } from '../../storage/mvcc/limits.ts';
import { MEMORY_LIMITS, OLDER_MEMORY_LIMITS as OLDER } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import type { MemberEvent } from '../observer.ts';
import { markPath } from '../start/marks.ts';

type Report = Pick<PeerMemberStatus, 'cachesValues' | 'allCacheValues'>;
type Owner = Pick<LocalMember, 'machine' | 'budget' | 'otherMembers' | 'io' | 'config'>;

export interface OlderMembersOptions {
  /** Whether the mark of an earlier run exists. */
  readonly wasUpgraded: boolean;
  readonly onEvent: (event: MemberEvent) => void;
}

/**
 * Keeps the live data within the limit of 0.6.0, which holds all values in memory, until no member runs such a release.
 * That moment is recorded on disk, so that a member that is down or joining later does not bring the limit back.
 */
export class OlderMembers {
  readonly #member: Owner;
  readonly #onEvent: OlderMembersOptions['onEvent'];
  /** The last report of each peer in this run. */
  readonly #reports = new Map<MemberId, Report>();
  #areGone: boolean;
  #wasOutgrown = false;
  /** Settles when the mark on disk is current. */
  recorded: Promise<void> = Promise.resolve();

  constructor(member: Owner, { wasUpgraded, onEvent }: OlderMembersOptions) {
    this.#member = member;
    this.#onEvent = onEvent;
    this.#areGone = wasUpgraded;
  }

  /** Whether every member is known to cache values. */
  get areGone(): boolean {
    return this.#areGone;
  }

  /** The memory that such a member with this one's limit needs for the live data, and has. 0 if there is none. */
  get use(): { readonly neededBytes: number; readonly availableBytes: number } {
    return { neededBytes: this.#areGone ? 0 : this.#neededBytes, availableBytes: this.#availableBytes };
  }

  /** The live data at which such a member has a shortage, at the present number of keys. Infinite if there is none. */
  get dataLimitBytes(): number {
    if (this.#areGone) return Number.POSITIVE_INFINITY;
    const indexBytes = this.#member.machine.size().keys * OLDER.indexBytesPerKey;
    return ((1 - MEMORY_LIMITS.shortShare) * this.#availableBytes - indexBytes) / (1 + MVCC_LIMITS.maxDeadShare);
  }

  heard(peer: MemberId, { cachesValues, allCacheValues }: Report): void {
    this.#reports.set(peer, { cachesValues, allCacheValues });
  }

  tick(): void {
    if (!Number.isFinite(this.#availableBytes)) return;
    const reports = this.#member.otherMembers().map(({ ID }) => this.#reports.get(ID));
    // No older member with this limit could hold such data, as after an import. Stopping writes would not help one.
    const isBeyond = this.#neededBytes > this.#availableBytes;
    if (reports.some((report) => report?.cachesValues === false)) this.#record(this.#areGone && isBeyond);
    else if (isBeyond || reports.some((report) => report?.allCacheValues)) this.#record(true);
    else if (this.#member.machine.members().length > 0 && !reports.includes(undefined)) this.#record(true);
    this.#reportGrowth();
  }

  #reportGrowth(): void {
    const neededBytes = this.#neededBytes;
    const share = this.#wasOutgrown ? 2 * MEMORY_LIMITS.shortShare : MEMORY_LIMITS.shortShare;
    const isOutgrown = this.#areGone && neededBytes > (1 - share) * this.#availableBytes;
    if (isOutgrown && !this.#wasOutgrown)
      this.#onEvent({
        type: 'downgradeNeedsMemory',
        neededBytes,
        availableBytes: this.#availableBytes,
        advice: ADVICE,
      });
    this.#wasOutgrown = isOutgrown;
  }

  #record(areGone: boolean): void {
    if (areGone === this.#areGone) return;
    this.#areGone = areGone;
    const { disk } = this.#member.io;
    const path = markPath(this.#member.config, 'UPGRADED');
    // Without the mark, the next run learns it from the peers again.
    this.recorded = this.recorded
      .then(() => (areGone ? disk.writeFileAtomically(path, EMPTY_BYTES) : disk.remove(path)))
      .catch(() => undefined);
  }

  get #neededBytes(): number {
    const { keys, liveBytes } = this.#member.machine.size();
    return Math.round(liveBytes * (1 + MVCC_LIMITS.maxDeadShare)) + keys * OLDER.indexBytesPerKey;
  }

  get #availableBytes(): number {
    const { limitBytes } = this.#member.budget.plan;
    return limitBytes - Math.min(OLDER.reservedBytes, Math.round(OLDER.mostReservedShare * limitBytes));
  }
}

const ADVICE =
  'the data has outgrown 0.6.0, which keeps all values in memory; before a downgrade, delete keys or raise the memory limit';

import type { MemberId } from '../../base/brand.ts';
import { planMemory } from '../../io/memory-plan.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { RaftState } from '../../raft/types.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import { WAL_LIMITS } from '../../storage/wal/limits.ts';
import type { WalObserver, WalOptions } from '../../storage/wal/segmented-wal.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import type { DamageReports } from '../background/damage-reports.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import type { FoundingRecord } from './founding-record.ts';
import type { MemberMetadata } from './metadata.ts';
import type { Rebuilt } from './rebuild-backend.ts';
import type { Loaded } from './restore-machine.ts';

/** A member's on-disk state, opened. */
export interface OpenedMember {
  readonly identity: MemberMetadata;
  readonly wal: Wal;
  readonly backends: BackendDirectory;
  readonly damage: DamageReports;
  readonly machine: Machine;
  readonly raftState: RaftState;
  /** The members that a joining member learned from its peers, before its machine knows any. */
  readonly knownMembers: readonly Member[];
  readonly repairedBytes: number;
  readonly loaded: Loaded;
  /** Whether this start founds the cluster. */
  readonly isFounding: boolean;
  readonly founding: FoundingRecord;
  /** Set if the backend was damaged and was replaced with another member's state. */
  readonly rebuilt?: Rebuilt;
}

/** Returns the Raft state for a log that has no entries after the machine's applied index. */
export function stateOf(machine: Machine): RaftState {
  const { applied: index, appliedTerm: term } = machine;
  const conf = machine.conf();
  return {
    hardState: { term, vote: 0n as MemberId, commit: index },
    snapshot: { index, term, conf },
    entries: [],
    applied: index,
    conf,
  };
}

export function walOptions(
  { limits }: MemberConfig,
  { memoryLimitBytes }: MemberIo,
  observer: WalObserver,
): WalOptions {
  const usualBytes = Math.min(WAL_LIMITS.segmentBytes, planMemory(memoryLimitBytes).logBytes);
  const { walSegmentBytes: segmentBytes = usualBytes, walAllocateStepBytes: allocateStepBytes } = limits ?? {};
  return {
    observer,
    segmentBytes,
    ...(allocateStepBytes !== undefined && { allocateStepBytes }),
  };
}

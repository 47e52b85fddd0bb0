import type { MemberId } from '../base/brand.ts';
import type { CancelSignal } from '../base/cancel.ts';
import type { MemoryBudget } from '../io/memory-budget.ts';
import type { CommandOptions } from '../proto/command.ts';
import type { CommandBody } from '../proto/command-rules.ts';
import type { HashKVResponse, ResponseHeader } from '../proto/gen/etcd.ts';
import type { ConfChange, RaftStatus } from '../raft/types.ts';
import type { Applied, Machine } from '../storage/machine/machine.ts';
import type { Replica } from './apply/replica.ts';
import type { Fitness } from './background/fitness.ts';
import type { LeaseKeeper } from './background/lease-keeper.ts';
import type { LeaderWork } from './clients/at-leader.ts';
import type { Deadline } from './clients/deadline.ts';
import type { MemberConfig, MemberLimits, MemberTimes } from './config.ts';
import type { SnapshotPart, SnapshotRead } from './log/snapshot-sender.ts';
import type { MemberIo } from './member-io.ts';
import type { Shortage } from './observer.ts';
import type { PeerQuestion, PeerResult } from './peers/calls.ts';
import type { ClusterView } from './reconfiguration.ts';

/** The member as its own parts see it. `Member` implements it and documents each property. */
export interface LocalMember {
  readonly id: MemberId;
  readonly clusterId: bigint;
  readonly config: MemberConfig;
  readonly limits: MemberLimits;
  readonly times: MemberTimes;
  readonly io: MemberIo;
  readonly budget: MemoryBudget;

  readonly machine: Machine;
  readonly replica: Replica;
  readonly fitness: Fitness;
  readonly leases: LeaseKeeper;

  readonly leader: MemberId;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  readonly isRunning: boolean;
  readonly isStopping: boolean;
  readonly fenced: string | undefined;
  readonly shortage: Shortage | undefined;
  readonly dataLimitBytes: number;
  assertServing(): void;
  raftStatus(): RaftStatus;
  clusterView(): ClusterView;
  otherMembers(): readonly { readonly ID: MemberId }[];

  header(revision?: number): ResponseHeader;
  deadline(options?: { readonly signal?: CancelSignal; readonly timeoutMs?: number }): Deadline;
  propose(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied>;
  proposeConfChange(body: CommandBody, changes: ConfChange['changes'], deadline: Deadline): Promise<Applied>;
  readBarrier(deadline: Deadline): Promise<void>;
  hashKv(revision: number): Promise<HashKVResponse>;
  readSnapshot(wanted: SnapshotRead): Promise<SnapshotPart | undefined>;

  ask(member: MemberId, call: PeerQuestion, timeoutMs: number): Promise<PeerResult>;
  atLeader<T>(deadline: Deadline, work: LeaderWork<T>): Promise<T>;
  moveLeader(to: MemberId, deadline: Deadline): Promise<void>;

  takePart(): void;
  abandon(): Promise<void>;
}

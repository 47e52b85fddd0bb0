import type { RaftNode } from '../raft/types.ts';
import type { Replica } from './apply/replica.ts';
import type { PasswordCheck } from './auth/password-check.ts';
import type { TokenProvider } from './auth/token-provider.ts';
import type { Checkpointer } from './background/checkpointer.ts';
import type { LeaseKeeper } from './background/lease-keeper.ts';
import type { Scrubber } from './background/scrubber.ts';
import type { Slowness } from './background/slowness.ts';
import type { SpaceReclaimer } from './background/space-reclaimer.ts';
import type { BackgroundTasks } from './background/tasks.ts';
import type { ClientActivity } from './clients/client-activity.ts';
import type { LinearizableReads } from './clients/linearizable-reads.ts';
import type { Proposals } from './clients/proposals.ts';
import type { WatchService } from './clients/watch-service.ts';
import type { Driver } from './driver.ts';
import type { GenerationKeeper } from './generation/keeper.ts';
import type { LocalMember } from './local-member.ts';
import type { DiskWatch, SlowDisk } from './log/disk-watch.ts';
import type { FollowerLog } from './log/follower-log.ts';
import type { LogCompactor } from './log/log-compactor.ts';
import type { Repair } from './log/repair.ts';
import type { SnapshotReceiver } from './log/snapshot-receiver.ts';
import type { SnapshotSender } from './log/snapshot-sender.ts';
import type { MemberMetrics } from './metrics.ts';
import type { Peers } from './peers/peers.ts';
import type { RemovalReports } from './peers/removal-reports.ts';
import type { Founding } from './start/founding.ts';
import type { OpenedMember } from './start/opened-member.ts';
import type { StartElection } from './start/start-election.ts';

/** The state that exists before a member's components are created. */
export interface MemberFoundation {
  /** The identity, log, backend and state that were read at startup. */
  readonly opened: OpenedMember;
  readonly metrics: MemberMetrics;
  /** Measures how long writes to the log take. */
  readonly disk: DiskWatch;
}

/** The components of one member. `assembly.ts` creates them. */
export interface MemberComponents extends MemberFoundation {
  readonly member: LocalMember;

  /** Consensus, and the loop that executes its Ready batches. */
  readonly raft: RaftNode;
  readonly driver: Driver;
  /** The state machine and its backend, which apply committed entries. */
  readonly replica: Replica;

  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  readonly watches: WatchService;
  readonly clientActivity: ClientActivity;
  readonly tokens: TokenProvider;
  readonly passwords: PasswordCheck;

  readonly peers: Peers;
  readonly removalReports: RemovalReports;
  readonly keeper: GenerationKeeper;
  readonly founding: Founding;
  /** Undefined for a member that waits for the election timeout. */
  readonly startElection: StartElection | undefined;

  readonly snapshots: SnapshotReceiver;
  readonly snapshotSender: SnapshotSender;
  readonly compactor: LogCompactor;
  readonly followerLog: FollowerLog;
  readonly repair: Repair;
  readonly slowDisk: SlowDisk;

  readonly leases: LeaseKeeper;
  readonly reclaimer: SpaceReclaimer;
  readonly checkpointer: Checkpointer;
  readonly scrubber: Scrubber;
  readonly slowness: Slowness;
  readonly background: BackgroundTasks;
}

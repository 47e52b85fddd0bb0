import type { RaftNode } from '../raft/types.ts';
import type { Replica } from './apply/replica.ts';
import { PasswordCheck } from './auth/password-check.ts';
import type { TokenProvider } from './auth/token-provider.ts';
import { Checkpointer } from './background/checkpointer.ts';
import type { LeaseKeeper } from './background/lease-keeper.ts';
import type { Scrubber } from './background/scrubber.ts';
import type { Slowness } from './background/slowness.ts';
import type { SpaceReclaimer } from './background/space-reclaimer.ts';
import { BackgroundTasks } from './background/tasks.ts';
import { ClientActivity } from './clients/client-activity.ts';
import type { LinearizableReads } from './clients/linearizable-reads.ts';
import type { Proposals } from './clients/proposals.ts';
import type { WatchService } from './clients/watch-service.ts';
import type { MemberFoundation } from './components.ts';
import { makeLeases, makeReclaimer, makeScrubber, makeSlowness } from './composition/background.ts';
import { makeProposals, makeReads, makeTokens, makeWatches } from './composition/clients.ts';
import { makeDriver, makeRaft, makeReplica, makeStartElection } from './composition/consensus.ts';
import {
  makeCompactor,
  makeFollowerLog,
  makeSlowDisk,
  makeSnapshotReceiver,
  makeSnapshotSender,
} from './composition/log.ts';
import { makePeers, makeRemovalReports } from './composition/peers.ts';
import { DEFAULT_AUTH } from './config.ts';
import type { MemberContext } from './context.ts';
import type { Driver } from './driver.ts';
import { GenerationKeeper } from './generation/keeper.ts';
import type { LocalMember } from './local-member.ts';
import type { DiskWatch, SlowDisk } from './log/disk-watch.ts';
import type { FollowerLog } from './log/follower-log.ts';
import type { LogCompactor } from './log/log-compactor.ts';
import { Repair } from './log/repair.ts';
import type { SnapshotReceiver } from './log/snapshot-receiver.ts';
import type { SnapshotSender } from './log/snapshot-sender.ts';
import { MemberEvents } from './member-events.ts';
import type { MemberMetrics } from './metrics.ts';
import type { Peers } from './peers/peers.ts';
import type { RemovalReports } from './peers/removal-reports.ts';
import type { Founding } from './start/founding.ts';
import { makeFounding } from './start/founding-calls.ts';
import type { OpenedMember } from './start/opened-member.ts';
import type { StartElection } from './start/start-election.ts';

/**
 * Creates and holds the components of one member. Each function in `composition/` connects one of them to the others.
 * Dependencies that a component needs only at run time are looked up in the context when they are used.
 */
export class MemberAssembly implements MemberContext {
  readonly member: LocalMember;
  readonly opened: OpenedMember;
  readonly metrics: MemberMetrics;
  readonly disk: DiskWatch;
  readonly events: MemberEvents;
  readonly raft: RaftNode;
  readonly driver: Driver;
  readonly replica: Replica;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  readonly watches: WatchService;
  readonly clientActivity: ClientActivity;
  readonly tokens: TokenProvider;
  readonly passwords: PasswordCheck;
  readonly peers: Peers;
  readonly removalReports: RemovalReports;
  readonly founding: Founding;
  readonly keeper: GenerationKeeper;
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

  /**
   * Creates the components in the order of their dependencies; nothing runs yet. Until this returns, a component may
   * read only the identity, configuration, limits and I/O interfaces of `member`.
   */
  constructor(member: LocalMember, { opened, metrics, disk }: MemberFoundation) {
    this.member = member;
    this.opened = opened;
    this.metrics = metrics;
    this.disk = disk;
    this.events = new MemberEvents(this);
    this.raft = makeRaft(this);
    this.replica = makeReplica(this);
    this.watches = makeWatches(this);
    this.clientActivity = new ClientActivity();
    this.reads = makeReads(this);
    this.founding = makeFounding(this);
    this.keeper = new GenerationKeeper(member, this.founding);
    this.peers = makePeers(this);
    this.removalReports = makeRemovalReports(this);
    this.proposals = makeProposals(this);
    this.leases = makeLeases(this);
    this.tokens = makeTokens(this);
    this.passwords = new PasswordCheck(member.io.passwords, (member.config.auth ?? DEFAULT_AUTH).bcryptCost);
    this.snapshots = makeSnapshotReceiver(this);
    this.snapshotSender = makeSnapshotSender(this);
    this.compactor = makeCompactor(this);
    this.followerLog = makeFollowerLog(this);
    this.checkpointer = new Checkpointer(member, opened, (event) => this.events.report(event));
    this.scrubber = makeScrubber(this);
    this.reclaimer = makeReclaimer(this);
    this.driver = makeDriver(this);
    this.repair = new Repair(this);
    this.slowDisk = makeSlowDisk(this);
    this.startElection = makeStartElection(this);
    this.slowness = makeSlowness(this);
    this.background = new BackgroundTasks(this);
  }
}

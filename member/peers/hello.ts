import type { MemberId } from '../../base/brand.ts';
import { COMMAND_FORMAT, FIRST_COMMAND_FORMAT } from '../../proto/command.ts';
import type { PeerHello } from '../../proto/gen/peer.ts';
import { type FoundingRecord, NO_RECORD, NOT_FOUNDED, UNRECORDED } from '../start/founding-record.ts';

/** The peer protocol version. Members with different versions reject each other. */
export const PEER_PROTOCOL_VERSION = 1;

/**
 * The newest compatible extension that this program supports. Peers use the lower of their revisions (proto/peer.proto,
 * protocol_revision).
 */
export const PEER_PROTOCOL_REVISION = 4;

/** From this revision on, the accepting side confirms received bytes with an empty frame. */
export const RECEIPT_REVISION = 4;

/** The identity that a member announces when it connects. */
export interface PeerIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly serverVersion: string;
  /** The `host:port` addresses at which the member is reachable. */
  readonly addresses: readonly string[];
  /** The newest command format that this member understands. */
  readonly commandFormat: number;
  /** Returns the command format that all members must understand. */
  readonly clusterFormat: () => number;
  /** Returns the founding that the member's data derives from. If unset, none is recorded. */
  readonly founding?: () => FoundingRecord;
  readonly descent?: () => Pick<PeerHello, 'lineage' | 'quorum'>;
}

/** Returns the first frame of a connection. `to` is 0 if the receiver's id is not known yet. */
export function helloTo(self: PeerIdentity, to: bigint): PeerHello {
  const { clusterId, memberId: from, serverVersion, commandFormat, addresses } = self;
  const protocolVersion = PEER_PROTOCOL_VERSION;
  const protocolRevision = revisionOf(self);
  const incarnation = self.founding === undefined || isOlderVersion(self) ? NOT_FOUNDED : self.founding().incarnation;
  return {
    clusterId,
    from,
    to,
    protocolVersion,
    serverVersion,
    removed: false,
    commandFormat,
    addresses,
    protocolRevision,
    incarnation,
    lineage: undefined,
    quorum: undefined,
    ...(!isOlderVersion(self) && self.descent?.()),
  };
}

/** Reports whether this member emulates a version that predates founding records. */
export function isOlderVersion({ commandFormat }: { readonly commandFormat: number }): boolean {
  return commandFormat === FIRST_COMMAND_FORMAT;
}

/** Returns the protocol revision. A member that emulates the first command format also uses the older protocol. */
function revisionOf(self: { readonly commandFormat: number }): number {
  return isOlderVersion(self) ? 0 : PEER_PROTOCOL_REVISION;
}

/** Returns the protocol revision that both sides understand. */
export function sharedRevision(own: PeerHello, other: PeerHello): number {
  return Math.min(own.protocolRevision, other.protocolRevision);
}

/** Returns the identity of a process that is not a member yet. */
export function joiningIdentity(serverVersion: string, commandFormat: number = COMMAND_FORMAT): PeerIdentity {
  return {
    clusterId: 0n,
    memberId: 0n,
    serverVersion,
    addresses: [],
    commandFormat,
    clusterFormat: () => FIRST_COMMAND_FORMAT,
  };
}

/** Reports whether the sender is about to join. It knows neither its cluster id nor its own. */
export function isJoining(hello: PeerHello): boolean {
  return hello.clusterId === 0n && hello.from === 0n;
}

/** Returns the reason to reject an incoming hello, if any. */
export function refusalOf(self: PeerIdentity, hello: PeerHello): string | undefined {
  if (hello.protocolVersion !== PEER_PROTOCOL_VERSION) {
    return `peer protocol version ${hello.protocolVersion}, this member speaks ${PEER_PROTOCOL_VERSION}`;
  }
  const commandFormat = commandFormatOf(hello);
  if (commandFormat < self.clusterFormat()) {
    return `it understands commands of format ${commandFormat}, the cluster writes format ${self.clusterFormat()}: upgrade it`;
  }
  if (isJoining(hello)) return undefined;
  if (hello.clusterId !== self.clusterId)
    return `cluster id ${hex(hello.clusterId)}, this member belongs to ${hex(self.clusterId)}`;
  if (hello.to !== self.memberId) return `meant for member ${hex(hello.to)}, this is ${hex(self.memberId)}`;
  if (hello.from === self.memberId) return 'another member uses the id of this one';
  if (isOfOtherFounding(self.founding?.() ?? NO_RECORD, hello))
    return `cluster ID mismatch: its cluster has the id ${hex(hello.clusterId)}, too, but was founded separately, on other disks. One of the two must go: remove its data directories, or restore it from a backup`;
  return undefined;
}

/** Reports whether a member's removal on one side concerns the other. Separate foundings have the same member ids. */
export function isSameCluster(self: PeerIdentity, hello: PeerHello): boolean {
  return hello.clusterId === self.clusterId && !isOfOtherFounding(self.founding?.() ?? NO_RECORD, hello);
}

/**
 * Reports whether the peer belongs to a different cluster with the same ids. A peer without a founding record does if
 * it is a founder, because a founder would have one. A member that joined while running an older version has none.
 */
function isOfOtherFounding({ incarnation, founders }: FoundingRecord, hello: PeerHello): boolean {
  const isUnknown = incarnation === NOT_FOUNDED || incarnation === UNRECORDED || hello.incarnation === NOT_FOUNDED;
  if (isUnknown || hello.incarnation === incarnation) return false;
  return hello.incarnation !== UNRECORDED || founders.has(hello.from as MemberId);
}

/** Returns the newest command format that the sender understands. Versions without the field understand the first. */
export function commandFormatOf({ commandFormat }: { readonly commandFormat: number }): number {
  return Math.max(FIRST_COMMAND_FORMAT, commandFormat);
}

/** Formats an id as etcd does. */
export function hex(id: bigint): string {
  return id.toString(16);
}

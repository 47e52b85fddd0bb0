import type { MemberId } from '../../base/brand.ts';
import { PREVIOUS_RELEASE } from '../../base/version.ts';
import { COMMAND_FORMAT, FIRST_COMMAND_FORMAT } from '../../proto/command.ts';
import type { PeerHello } from '../../proto/gen/peer.ts';
import { type FoundingRecord, NO_RECORD, NOT_FOUNDED, UNRECORDED } from '../start/founding-record.ts';

/** The peer protocol version. Members with different versions reject each other. */
export const PEER_PROTOCOL_VERSION = 1;

/** The newest compatible extension that this program supports (proto/peer.proto, protocol_revision). */
const PEER_PROTOCOL_REVISION = 5;

/** The revision of 0.3.0 to 0.7.0. */
const PREVIOUS_REVISION = 4;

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
  readonly descent?: () => Pick<PeerHello, 'generation' | 'quorum'>;
}

/** Returns the first frame of a connection. `to` is 0 if the receiver's id is not known yet. */
export function helloTo(self: PeerIdentity, to: bigint): PeerHello {
  const { clusterId, memberId: from, serverVersion, commandFormat, addresses } = self;
  const protocolVersion = PEER_PROTOCOL_VERSION;
  const protocolRevision = PEER_PROTOCOL_REVISION;
  const incarnation = self.founding?.().incarnation ?? NOT_FOUNDED;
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
    generation: undefined,
    quorum: undefined,
    ...self.descent?.(),
  };
}

/** Returns the identity of a process that is not a member yet. */
export function joiningIdentity(serverVersion: string): PeerIdentity {
  return {
    clusterId: 0n,
    memberId: 0n,
    serverVersion,
    addresses: [],
    commandFormat: COMMAND_FORMAT,
    clusterFormat: () => FIRST_COMMAND_FORMAT,
  };
}

/** Reports whether the sender is a running member that opens a connection on request (`call-backs.ts`). */
export function callsBack({ protocolRevision, addresses }: PeerHello): boolean {
  return protocolRevision > PREVIOUS_REVISION && addresses.length > 0;
}

/** Reports whether the sender is about to join. It knows neither its cluster id nor its own. */
export function isJoining(hello: PeerHello): boolean {
  return hello.clusterId === 0n && hello.from === 0n;
}

/**
 * Returns the refusal of a sender that is older than the previous release. Of the releases with the previous revision,
 * only 0.7.0 sends a generation. In no release does a process that is not a running member send that or addresses.
 */
export function releaseRefusalOf({ from, protocolRevision, addresses, generation }: PeerHello): string | undefined {
  const hasGeneration = generation !== undefined || addresses.length === 0;
  if (protocolRevision > PREVIOUS_REVISION || (protocolRevision === PREVIOUS_REVISION && hasGeneration))
    return undefined;
  const sender = from === 0n ? 'the peer' : `member ${hex(from)}`;
  return `${sender} runs a release of Keelson before ${PREVIOUS_RELEASE}, which cannot run beside this one. Install ${PREVIOUS_RELEASE} first on each member that has no leader, and stop no other until those are ready`;
}

/** Reports whether the sender reads compressed snapshot chunks, which 0.7.0 does not. */
export function takesCompressed({ protocolRevision }: PeerHello): boolean {
  return protocolRevision > PREVIOUS_REVISION;
}

/** Returns the reason to reject an incoming hello, if any. */
export function refusalOf(self: PeerIdentity, hello: PeerHello): string | undefined {
  if (hello.protocolVersion !== PEER_PROTOCOL_VERSION) {
    return `peer protocol version ${hello.protocolVersion}, this member speaks ${PEER_PROTOCOL_VERSION}`;
  }
  const tooOld = releaseRefusalOf(hello);
  if (tooOld !== undefined) return tooOld;
  const { commandFormat } = hello;
  if (commandFormat < self.clusterFormat()) {
    return `it understands commands of format ${commandFormat}, the cluster writes format ${self.clusterFormat()}: upgrade it`;
  }
  if (isJoining(hello)) return undefined;
  if (hello.clusterId !== self.clusterId)
    return `cluster id ${hex(hello.clusterId)}, this member belongs to ${hex(self.clusterId)}`;
  if (hello.to !== self.memberId) return `meant for member ${hex(hello.to)}, this is ${hex(self.memberId)}`;
  if (hello.from === self.memberId) return 'another member uses the id of this one';
  if (isOfOtherFounding(self.founding?.() ?? NO_RECORD, hello))
    return `cluster ID mismatch: its cluster has the id ${hex(hello.clusterId)}, too, but was created separately, on other disks. One of the two must go: remove its data directories, or restore it from a backup`;
  return undefined;
}

/** Reports whether a member's removal on one side concerns the other. Separate foundings have the same member ids. */
export function isSameCluster(self: PeerIdentity, hello: PeerHello): boolean {
  return hello.clusterId === self.clusterId && !isOfOtherFounding(self.founding?.() ?? NO_RECORD, hello);
}

/**
 * Reports whether the peer belongs to a different cluster with the same ids. A peer without a founding record does if
 * it is a founder, because a founder would have one. A member that joined with a release before 0.2.0 has none.
 */
function isOfOtherFounding({ incarnation, founders }: FoundingRecord, hello: PeerHello): boolean {
  const isUnknown = incarnation === NOT_FOUNDED || incarnation === UNRECORDED || hello.incarnation === NOT_FOUNDED;
  if (isUnknown || hello.incarnation === incarnation) return false;
  return hello.incarnation !== UNRECORDED || founders.has(hello.from as MemberId);
}

/** Formats an id as etcd does. */
export function hex(id: bigint): string {
  return id.toString(16);
}

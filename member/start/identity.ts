import { createHash } from 'node:crypto';
import type { MemberId } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { InitialMember, MemberConfig } from '../config.ts';

/**
 * Returns a founding member's id: the first 8 bytes of the SHA-1 of its sorted peer URLs and the cluster token.
 * Source: etcd server/etcdserver/api/membership/member.go, computeMemberID.
 */
export function foundingMemberId(peerUrls: readonly string[], token: string): MemberId {
  return idOf(Buffer.from([...peerUrls].sort().join('') + token, 'utf8')) as MemberId;
}

/**
 * Returns the id of a member added to a running cluster. The hash also includes the current time in seconds. Unlike etcd,
 * it skips the ids of removed members, so that a member can be replaced within the second of its addition.
 */
export function addedMemberId(
  peerUrls: readonly string[],
  token: string,
  wallMs: number,
  isRemoved: (id: MemberId) => boolean = () => false,
): MemberId {
  for (let seconds = Math.floor(wallMs / 1000); ; seconds++) {
    const id = idOf(Buffer.from([...peerUrls].sort().join('') + token + seconds, 'utf8')) as MemberId;
    if (!isRemoved(id)) return id;
  }
}

/**
 * Returns a cluster's id: the first 8 bytes of the SHA-1 of its founders' ids, ascending, 8 bytes each.
 * Source: etcd cluster.go, genID.
 */
export function clusterIdOf(members: readonly MemberId[]): bigint {
  const bytes = Buffer.alloc(8 * members.length);
  const sorted = [...members].sort((a, b) => (a < b ? -1 : 1));
  for (const [i, id] of sorted.entries()) bytes.writeBigUInt64BE(id, 8 * i);
  return idOf(bytes);
}

/** A new cluster, as each founder derives it from its configuration. */
export interface FoundingCluster {
  readonly clusterId: bigint;
  readonly self: MemberId;
  /** Sorted by id. */
  readonly members: readonly Member[];
}

/**
 * Derives a new cluster from the configuration.
 * Errors: INTERNAL with a message for the operator if it omits this member or lists a member twice.
 */
export function foundingCluster(config: MemberConfig): FoundingCluster {
  const token = config.initialClusterToken;
  const members = config.initialCluster.map((member) => founder(member, token)).sort((a, b) => (a.ID < b.ID ? -1 : 1));
  const own = config.initialCluster.find((member) => member.name === config.name);
  if (own === undefined)
    throw new StoreError('INTERNAL', `the initial cluster does not name this member, "${config.name}"`);
  if ([...own.peerUrls].sort().join() !== [...config.advertisePeerUrls].sort().join()) {
    throw new StoreError('INTERNAL', `the initial cluster gives "${config.name}" other peer URLs than it advertises`);
  }
  if (new Set(members.map((member) => member.ID)).size !== members.length) {
    throw new StoreError('INTERNAL', 'the initial cluster names the same peer URLs twice');
  }
  const clusterId = clusterIdOf(members.map((member) => member.ID as MemberId));
  return { clusterId, self: foundingMemberId(own.peerUrls, token), members };
}

function founder({ name, peerUrls }: InitialMember, token: string): Member {
  return { ID: foundingMemberId(peerUrls, token), name, peerURLs: peerUrls, clientURLs: [], isLearner: false };
}

function idOf(bytes: Buffer): bigint {
  return createHash('sha1').update(bytes).digest().readBigUInt64BE(0);
}

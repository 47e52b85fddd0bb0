import { StoreError } from '../../base/store-error.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import type { HashKVResponse } from '../../proto/gen/etcd.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { compareHashes, comparisonEvent, hashesOfOthers } from '../background/hash-comparison.ts';
import { hashRows } from '../clients/hash-kv.ts';
import { type MemberConfig, peerAddressOf } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberIo } from '../member-io.ts';
import { PeerDialog } from '../peers/dialog.ts';
import { hex } from '../peers/hello.ts';
import { resultOf } from '../peers/peers.ts';
import type { MemberMetadata } from './metadata.ts';

/**
 * Compares the backend with the other members' before this member joins consensus. Resolves with a reason to discard
 * its state if a majority has a different one, and with undefined if no member differs or none is reachable.
 * Errors: CORRUPT with a message for the operator if a member differs and there is no majority; this member must not
 * start.
 * Source: etcd server/etcdserver/corrupt.go, InitialCheck.
 */
export async function initialCheck(
  config: MemberConfig,
  io: MemberIo,
  own: { readonly identity: MemberMetadata; readonly machine: Machine; readonly backend: Backend },
): Promise<string | undefined> {
  const { identity, machine, backend } = own;
  const { revision } = machine;
  const hash = machine.hashKv(revision);
  if ('error' in hash) throw hash.error;
  const value = await hashRows(backend, hash);
  if (value === undefined) return undefined; // unreachable: nothing is applied before the member joins
  const self = { member: identity.memberId, hash: value, compactRevision: hash.compactRevision };
  const others = await hashesOfOthers(machine, identity.memberId, (member) =>
    ask(config, io, { identity, machine, member, revision }),
  );
  const comparison = compareHashes(self, others, machine.conf().voters);
  io.observer?.report(comparisonEvent(revision, comparison));
  if (comparison.isOutvoted) return `its rows up to revision ${revision} differ from those of the majority`;
  if (comparison.differing.length === 0) return undefined;
  throw new StoreError(
    'CORRUPT',
    `${hex(identity.memberId)} found data inconsistency with peers: at revision ${revision} ${comparison.differing.map(hex).join(', ')} has other data, and there is no majority to decide which is correct. It does not start (--initial-corrupt-check)`,
  );
}

/** Requests HashKV from a peer over a temporary connection. Errors: NetworkError, StoreError. */
async function ask(
  config: MemberConfig,
  io: MemberIo,
  {
    identity,
    machine,
    member,
    revision,
  }: {
    readonly identity: MemberMetadata;
    readonly machine: Machine;
    readonly member: bigint;
    readonly revision: number;
  },
): Promise<HashKVResponse> {
  const [url = ''] = machine.members().find(({ ID }) => ID === member)?.peerURLs ?? [];
  const { clusterFormat } = machine;
  const self = {
    ...identity,
    serverVersion: config.serverVersion,
    addresses: [],
    commandFormat: COMMAND_FORMAT,
    clusterFormat: () => clusterFormat,
  };
  const dialog = await PeerDialog.open(peerAddressOf(url), io, { self, to: member });
  try {
    const answer = await dialog.ask({ case: 'hashKv', hashKv: { revision } }, MEMBER_LIMITS.hashCallTimeoutMs);
    return resultOf(answer, 'hashKv').hashKv;
  } finally {
    dialog.close();
  }
}

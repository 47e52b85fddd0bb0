import type { Index } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import { COMMAND_FORMAT, FIRST_COMMAND_FORMAT } from '../../proto/command.ts';
import type { SnapshotMeta } from '../../raft/types.ts';
import { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { IncomingBackend } from '../../storage/snapshots/incoming-backend.ts';
import { type ReceivedSnapshot, SnapshotSink } from '../../storage/snapshots/sink.ts';
import { SnapshotError } from '../../storage/snapshots/snapshot-error.ts';
import { type MemberConfig, peerAddressOf } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberIo } from '../member-io.ts';
import { PeerDialog } from '../peers/dialog.ts';
import { hex, type PeerIdentity } from '../peers/hello.ts';
import { metaFromWire } from '../peers/message-codec.ts';
import { resultOf } from '../peers/peers.ts';
import { discoverCluster } from './join.ts';
import type { MemberMetadata } from './metadata.ts';

type Sink = SnapshotSink<IncomingBackend>;

/** The result of rebuilding a damaged backend. */
export interface Rebuilt {
  readonly reason: string;
  /** The path to which the damaged backend was moved. */
  readonly aside: string;
  readonly from: bigint;
  readonly index: number;
}

/**
 * Reports whether the error is damage to the backend rather than the log, so that another member's state can replace
 * it.
 */
export function isDamage(error: unknown): error is DiskError | StoreError {
  return (error instanceof DiskError || error instanceof StoreError) && error.code === 'CORRUPT';
}

/**
 * Replaces a damaged backend with another member's state, and keeps the damaged one aside. The member keeps its
 * identity because its log is intact: the log has every vote and entry that it acknowledged, the received state is
 * committed, and later entries are replayed. The state must therefore reach at least `logStart`. Nothing is changed
 * until the whole snapshot is received and verified.
 * Errors: CORRUPT with a message for the operator if no other member can provide a snapshot.
 */
export async function rebuildBackend(
  config: MemberConfig,
  io: MemberIo,
  damaged: {
    readonly identity: MemberMetadata;
    readonly logStart: Index;
    readonly reason: string;
    readonly backendDir: string;
  },
): Promise<Rebuilt> {
  const { identity, logStart, reason, backendDir } = damaged;
  const sink = new SnapshotSink({
    clusterId: identity.clusterId,
    begin: () => BackendDirectory.beginReplacement(backendDir, io.backends),
  });
  const { snapshot, from } = await fetchSnapshot(config, io, { identity, logStart, sink }).catch(
    async (error: unknown) => {
      await sink.abandon();
      const why = messageOf(error);
      throw new StoreError(
        'CORRUPT',
        `the backend of this member is damaged (${reason}), but its log is intact. It takes its state from another member when one can be reached: ${why}. Start it again once another member runs`,
      );
    },
  );
  const aside = await BackendDirectory.replaceDamaged(io.disk, backendDir, io.backends, snapshot.target);
  return { reason, aside, from, index: snapshot.meta.index };
}

async function fetchSnapshot(
  config: MemberConfig,
  io: MemberIo,
  { identity, logStart, sink }: { readonly identity: MemberMetadata; readonly logStart: Index; readonly sink: Sink },
): Promise<{ readonly snapshot: ReceivedSnapshot<IncomingBackend>; readonly from: bigint }> {
  const { members } = await discoverCluster(config, io, { isNew: false });
  const self: PeerIdentity = {
    ...identity,
    serverVersion: config.serverVersion,
    addresses: [],
    commandFormat: COMMAND_FORMAT,
    clusterFormat: () => FIRST_COMMAND_FORMAT,
  };
  const reasons: string[] = [];
  for (const { ID, name, peerURLs } of members) {
    if (ID === identity.memberId || name === '') continue;
    for (const url of peerURLs) {
      try {
        const dialog = await PeerDialog.open(peerAddressOf(url), io, { self, to: ID });
        try {
          return { snapshot: await download(dialog, sink, logStart), from: ID };
        } finally {
          dialog.close();
        }
      } catch (error) {
        if (error instanceof DiskError) throw error; // a local disk error
        reasons.push(`${name} (${hex(ID)}): ${messageOf(error)}`);
      }
    }
  }
  throw new StoreError('UNKNOWN', reasons.join('; ') || 'there is no other member');
}

/** Errors: StoreError of the other member, SnapshotError, DiskError. */
async function download(dialog: PeerDialog, sink: Sink, logStart: Index): Promise<ReceivedSnapshot<IncomingBackend>> {
  let meta: SnapshotMeta | undefined;
  for (let offset = 0; ; ) {
    const snapshotRead = {
      index: meta?.index ?? 0,
      offset,
      maxBytes: MEMBER_LIMITS.rebuildChunkBytes,
      minIndex: logStart,
    };
    const answer = await dialog.ask({ case: 'snapshotRead', snapshotRead }, MEMBER_LIMITS.rebuildCallTimeoutMs);
    const part = resultOf(answer, 'snapshotRead').snapshotRead;
    meta ??= metaFromWire(part.meta);
    if (meta.index < logStart)
      throw new StoreError(
        'UNKNOWN',
        `its state ends at index ${meta.index}, but the local log starts after ${logStart}`,
      );
    if (part.offset !== offset) throw new SnapshotError('OUT_OF_ORDER', 'incoming', `a part at ${part.offset}`);
    await sink.write({ meta, offset, data: part.data });
    offset += part.data.length;
    if (part.done) return sink.finish();
    if (part.data.length === 0) throw new SnapshotError('CORRUPT', 'incoming', 'an empty part that is not the last');
  }
}

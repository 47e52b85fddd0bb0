import type { Index } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import { COMMAND_FORMAT, FIRST_COMMAND_FORMAT } from '../../proto/command.ts';
import { beginReplacement, replaceDamaged } from '../../storage/snapshots/damaged-backend.ts';
import type { IncomingBackend } from '../../storage/snapshots/incoming-backend.ts';
import { type ReceivedSnapshot, SnapshotSink } from '../../storage/snapshots/sink.ts';
import { type MemberConfig, peerAddressOf } from '../config.ts';
import { downloadSnapshot } from '../log/snapshot-download.ts';
import type { MemberIo } from '../member-io.ts';
import { PeerDialog } from '../peers/dialog.ts';
import { hex, type PeerIdentity } from '../peers/hello.ts';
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
 * Replaces a backend that does not open with another member's state, and keeps it aside. The member keeps its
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
    begin: () => beginReplacement(backendDir, io.backends),
  });
  const { snapshot, from } = await fetchSnapshot(config, io, { identity, logStart, sink }).catch(
    async (error: unknown) => {
      await sink.abandon();
      const why = messageOf(error);
      throw new StoreError(
        'CORRUPT',
        `the backend of this member is damaged (${reason}), but its log is intact. It takes its state from another member when one can be reached: ${why}. Start it again once another member runs. If there is none with intact data, restore a backup`,
      );
    },
  );
  const aside = await replaceDamaged(io.disk, backendDir, io.backends, snapshot.target);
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
          const ask: PeerDialog['ask'] = (question, timeoutMs) => dialog.ask(question, timeoutMs);
          for await (const chunk of downloadSnapshot(ask, { clock: io.clock, minIndex: logStart }))
            await sink.write(chunk);
          return { snapshot: await sink.finish(), from: ID };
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

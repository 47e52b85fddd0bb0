import { restoreIo } from '../history/archive/member-io.ts';
import type { MemberConfig } from '../member/config.ts';
import { restoreRows } from '../member/start/restore-etcd-file.ts';
import { RESTORING } from '../member/start/restored-directory.ts';
import { EMPTY_KEY_VALUE, encodeKeyValue } from '../proto/gen/etcd.ts';
import { restoreConfig } from '../server/archive/snapshot-restore.ts';
import type { Backend, BackendOp } from '../storage/backend/backend.ts';
import { compactRow } from '../storage/machine/rows.ts';
import { encodeRevisionKey } from '../storage/mvcc/revision-key.ts';
import { type MemberPlace, peerUrl } from './member.ts';

/** The contents of a new store. */
export interface InitialState {
  /** The revision of all rows. */
  readonly revision: number;
  readonly rows: readonly { readonly key: string; readonly value: Uint8Array }[];
}

/** Founds the member of an empty `place`, one of `names`, with rows in its store. Errors: StoreError, DiskError. */
export function foundMember(
  place: MemberPlace,
  names: readonly string[],
  { revision, rows }: InitialState,
): Promise<void> {
  const common = { ...EMPTY_KEY_VALUE, createRevision: revision, modRevision: revision, version: 1 };
  const values = rows.map((row) => encodeKeyValue({ ...common, ...row }));
  // An empty row records the revision of a store without keys.
  const puts = (values.length > 0 ? values : [new Uint8Array(0)]).map(
    (value, i): BackendOp => ({ op: 'put', space: 'revision', key: encodeRevisionKey(revision, i, false), value }),
  );
  const load = async (backend: Backend): Promise<void> => {
    await backend.write([...puts, compactRow(revision)]);
    await backend.sync();
  };
  const io = { ...restoreIo(), ...(place.memory && forRestore(place.memory)), freeDiskBytes: async () => undefined };
  return restoreRows(restoreConfigOf(place, names), io, { token: 'embedded', neededBytes: 0, load });
}

/** Returns the configuration with which the member of `place` is restored. */
export const restoreConfigOf = ({ name, dataDir }: MemberPlace, names: readonly string[]): MemberConfig =>
  restoreConfig({
    name,
    dataDir,
    advertisePeerUrls: [peerUrl(name)],
    initialCluster: names.map((one) => ({ name: one, peerUrls: [peerUrl(one)] })),
    initialClusterToken: 'embedded',
    bumpRevision: 0,
    dropAuth: false,
    skipHashCheck: false,
  });

type Memory = NonNullable<MemberPlace['memory']>;

/** A restore ends by moving its directory. Backends in memory would not move along, so they start in their final place. */
export function forRestore({ disk, backends }: Memory): Memory {
  const final = (path: string): string => path.replace(`/${RESTORING}/`, '/');
  return {
    disk,
    backends: {
      open: (path, order) => backends.open(final(path), order),
      remove: (path) => backends.remove(final(path)),
      rename: (from, to) => backends.rename(final(from), final(to)),
    },
  };
}

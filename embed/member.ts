import { memberOptions } from '../config/member/options.ts';
import { Settings } from '../config/settings.ts';
import type { Disk, Network } from '../io/interfaces.ts';
import { createMemoryDisk } from '../io/memory/disk.ts';
import type { MemberIo } from '../member/member-io.ts';
import { type RunningMember, runMember } from '../server/member/run.ts';
import type { Logger } from '../server/process/log.ts';
import type { BackendStore } from '../storage/backend/backend.ts';
import { MemoryBackends } from '../storage/backend/memory.ts';

/** The state of one member that is kept while it is stopped. */
export interface MemberPlace {
  readonly name: string;
  readonly dataDir: string;
  readonly clientUrl: string;
  /** Undefined if the member uses the real disk. A restore replaces it. */
  memory: { readonly disk: Disk; readonly backends: BackendStore } | undefined;
}

/** Creates in-memory storage, which is lost when the process exits. */
export const memoryOfMember = (): NonNullable<MemberPlace['memory']> => ({
  disk: createMemoryDisk(),
  backends: new MemoryBackends({ isVolatile: true }),
});

/** Returns where a server listens whose clients connect to a gate at `url`. It is as private as that URL. */
export const innerUrlOf = (url: string): string => (url.startsWith('unix:') ? `${url}.in` : 'http://127.0.0.1:0');

/** Peers connect by name over an in-process network, so they need no ports. */
export const peerUrl = (name: string): string => `http://${name}.peer:2380`;

export interface MemberWorld {
  readonly network: Network;
  readonly logger: Logger;
  /** Replacements for the system clock and random source. */
  readonly io: Partial<Pick<MemberIo, 'clock' | 'random' | 'soon' | 'freeDiskBytes'>>;
  /** Whether the member listens on a free port instead of that of its URL. */
  readonly isBehindFront?: boolean;
}

/** Starts the member of `place`, one of `names`. */
export async function startEmbeddedMember(
  place: MemberPlace,
  names: readonly string[],
  { network, logger, io: given, isBehindFront }: MemberWorld,
): Promise<RunningMember> {
  const flags = {
    name: place.name,
    'data-dir': place.dataDir,
    'listen-client-urls': [place.clientUrl],
    'initial-cluster-token': 'embedded',
    // Half of etcd's defaults, because the members have no network latency. A single member needs no heartbeats.
    ...(names.length > 1 && { 'heartbeat-interval': 50, 'election-timeout': 500 }),
  };
  const { config, ...options } = memberOptions(Settings.of('embedded').with(flags));
  const io: Partial<MemberIo> = { network, ...place.memory, ...given };
  const initialCluster = names.map((name) => ({ name, peerUrls: [peerUrl(name)] }));
  const addresses = {
    listenPeerAddresses: [new URL(peerUrl(place.name)).host],
    advertisePeerUrls: [peerUrl(place.name)],
    initialCluster,
  };
  // All members run in this process, so there is no earlier cluster to listen for.
  const limits = { ...config.limits, foundingListenMs: 0, ...(place.memory === undefined ? {} : SMALL_LOG) };
  const listen = isBehindFront === true ? { listenClientUrls: [innerUrlOf(place.clientUrl)] } : {};
  return runMember({ ...options, ...listen, config: { ...config, ...addresses, limits } }, logger, io);
}

/** Limits that truncate an in-memory log early. */
const SMALL_LOG = { walSegmentBytes: 4 * 1024 * 1024, walAllocateStepBytes: 1024 * 1024 };

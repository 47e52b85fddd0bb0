/** Runs a master's servers beside the real ones, on loopback and without any effect. */

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ApiError } from '../../../apiserver/errors.ts';
import type { Filter } from '../../../apiserver/filters/exchange.ts';
import { pemBlocks } from '../../../base/pem.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import type { ApiServerSettings } from '../../../config/apiserver/settings.ts';
import { type MemberOptions, memberOptions } from '../../../config/member/options.ts';
import type { Settings } from '../../../config/settings.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { removeTree } from '../../../io/node/remove-tree.ts';
import { runApiServer } from '../../apiserver/run.ts';
import type { Components } from '../../components.ts';
import { nodeHost } from '../../host/node.ts';
import { type DiscardingStore, discardWrites } from '../../kubeadm/compare/discarding-store.ts';
import { CHECKER } from '../../kubeadm/compare/servers.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { runMember } from '../../member/run.ts';
import type { Logger } from '../../process/log.ts';
import { captureOverrides, resolveSettings } from '../settings/convert.ts';
import { deriveApiServerSettings, deriveMemberSettings, URL_SETTINGS } from '../state/derived-settings.ts';
import { type MasterRecord, machineAt, storeAccess } from '../state/directory.ts';
import { type Authorities, placeAuthorities } from '../state/keys/authorities.ts';
import { clusterKeys } from '../state/keys/credentials.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import { leavesOf, type Placed } from '../state/keys/own-leaves.ts';
import type { ClusterSettings } from '../state/settings/values.ts';

/** Everything from which a master starts. */
export interface PlannedMaster {
  /** The master's own settings. */
  readonly settings: Settings;
  readonly cluster: ClusterSettings;
  readonly record: MasterRecord;
  readonly authorities: Authorities;
}

/** The running servers. The API server has the data of etcd, and the member has none. */
export interface Trial {
  readonly port: number;
  readonly caPem: string;
  readonly settings: ApiServerSettings;
  readonly member: KvClientOptions;
  readonly quotaBytes: number;
  readonly store: DiscardingStore;
}

const LOOPBACK = '127.0.0.1';
const ignore = (): void => undefined;
/** Whatever goes wrong appears in the responses. */
const SILENT: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore, fatal: ignore };

/** Starts the servers in a temporary directory, as `components`. Errors: UsageError; Error if one does not become ready. */
export async function startTrial(
  master: PlannedMaster,
  { etcd, components }: { readonly etcd: KvClient; readonly components: Components },
): Promise<Trial> {
  const placed = await placeFiles(master, components);
  const options = trialMemberOptions(placed);
  const member = await components.start(
    () => runMember(options, SILENT),
    (running) => running.close(),
  );
  const { quotaBytes = 0, limits: { maxRequestBytes = 0 } = {} } = options.config;
  const store = discardWrites(etcd, { maxRequestBytes, quotaBytes });
  const settings = trialApiSettings(placed, master.authorities);
  const keys = await clusterKeys(placed.machine);
  const server = await components.start(
    () => runApiServer(settings, store.kv, SILENT, { keys, interceptor, isEmbedded: true, isTrial: true }),
    (running) => running.close(),
  );
  const late = pause(ADOPT_LIMITS.trialReadyMs, 'late', { ref: false });
  if ((await Promise.race([Promise.all([server.ready, member.ready]), late])) === 'late')
    throw new Error("Keelson's servers did not become ready in time");
  return {
    port: Number(new URL(server.url).port),
    caPem: master.authorities['ca.crt'],
    settings,
    member: { ...storeAccess(placed.machine, placed.record), endpoints: member.clientUrls },
    quotaBytes,
    store,
  };
}

async function placeFiles(
  { settings: own, cluster, record, authorities }: PlannedMaster,
  components: Components,
): Promise<Placed> {
  const machine = machineAt(nodeHost, mkdtempSync(join(tmpdir(), 'keelson-comparison-')));
  // The directory has the cluster's keys, so it must also go if the process is interrupted.
  const remove = (): void => removeTree(machine.root);
  process.once('exit', remove);
  components.defer(() => {
    process.off('exit', remove);
    remove();
  });
  await placeAuthorities(machine, () => authorities);
  const directory = join(machine.root, 'settings');
  const settings = await resolveSettings(own, cluster, { overrides: captureOverrides(own), directory, host: machine });
  const placed = { machine, record, settings };
  await ensureLeaves(leavesOf(placed), machine);
  return placed;
}

/**
 * Returns the options of the trial's member. It is alone, has no port that a master uses, and writes only to the
 * temporary directory.
 */
function trialMemberOptions({ machine, record, settings }: Placed): MemberOptions {
  const anyPort = [`https://${LOOPBACK}:0`];
  const hidden = settings
    .without([...URL_SETTINGS, 'listen-metrics-urls', 'wal-dir'])
    .with({ 'listen-client-urls': anyPort, 'listen-peer-urls': anyPort });
  const options = memberOptions(deriveMemberSettings(hidden, { machine, record: { ...record, state: 'founding' } }));
  const config = { ...options.config, limits: { ...options.config.limits, foundingListenMs: 0 } };
  return { ...options, config, backup: undefined, takeover: undefined, withoutFsync: true };
}

function trialApiSettings(placed: Placed, authorities: Authorities): ApiServerSettings {
  const derived = deriveApiServerSettings(placed.settings.without(['cert-dir', 'etcd-servers-overrides']), placed);
  const { audit: _, ...settings } = apiServerSettings(derived);
  const trusted = pemBlocks(authorities['sa.pub']).map(({ pem }) => pem);
  return {
    ...settings,
    serviceAccountKeys: [...trusted, ...(settings.serviceAccountKeys ?? [])],
    bindAddress: LOOPBACK,
    port: 0,
    adminKubeconfig: undefined,
    priorityAndFairness: false,
    tuning: { ...settings.tuning, shutdownDelayMs: 0 },
  };
}

/**
 * Rejects all requests except documents, self-reviews and those of the check. The server keeps no audit log, so other
 * users get no objects, and nobody reaches a node or a Pod through it.
 */
const interceptor: Filter = async (exchange, next) => {
  const { route, user, info } = exchange;
  const isHarmless = route.type === 'document' || info.resource === 'selfsubjectreviews';
  if (isHarmless || (user.name === CHECKER && route.type !== 'connect')) return next(exchange);
  throw new ApiError(403, 'Forbidden', 'this server only serves keelson adopt --check');
};

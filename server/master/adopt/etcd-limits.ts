/** Finds the limits of an external etcd, whose flags are not on the machine. No request here is a write. */

import { StoreError } from '../../../base/store-error.ts';
import { Settings } from '../../../config/settings.ts';
import { connectKvClient, type KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sendOnce } from '../../../kube-client/connections.ts';
import { EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { using } from '../../host/wait.ts';
import type { Findings } from '../../kubeadm/findings.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { unchangedSince } from '../state/store.ts';

const NAMES = ['max-request-bytes', 'max-txn-ops', 'quota-backend-bytes'] as const;

/** A limit is undefined if it could not be found, and Infinity if there is none. */
type Limits = Readonly<Record<(typeof NAMES)[number], number | undefined>>;

/** Source: etcd server/etcdserver/api/v3rpc/grpc.go, grpcOverheadBytes; server/storage/quota.go, DefaultQuotaBytes. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;

const PROBE = { timeoutMs: ADOPT_LIMITS.probeMs };

interface Asker {
  /** The user's settings for the master, and those from the manifests. */
  readonly given: Settings;
  readonly settings: Readonly<Record<string, string>>;
  readonly findings: Findings;
}

/** Returns the settings for those limits that exceed a master's, and asks for what it cannot find. */
export async function probeEtcdLimits(
  etcd: KvClientOptions,
  { given, settings, findings }: Asker,
): Promise<Readonly<Record<string, string>>> {
  const members: Limits[] = [];
  for (const url of etcd.endpoints) members.push(...(await probeMember(url, etcd)));
  // The check of the data reports an etcd that does not respond.
  if (members.length === 0) return {};
  const ask = (name: string, problem: string): void =>
    findings.differ(
      `etcd/--${name}`,
      `${problem}; give keelson server the --${name} that etcd has, or accept the default`,
    );
  if (/^0[a-z]*$/.test(settings['etcd-compaction-interval'] ?? '') && !given.has('auto-compaction-retention'))
    ask('auto-compaction-retention', "the API server does not compact, and etcd's own schedule cannot be read");
  const raised = NAMES.filter((name) => !given.has(name)).flatMap((name) => {
    const found = members.flatMap((limits) => limits[name] ?? []);
    if (found.length === 0) ask(name, 'this limit of etcd cannot be read');
    const most = Math.max(...found);
    if (most <= (Settings.of('master').get(name) || DEFAULT_QUOTA_BYTES)) return [];
    return [[name, Number.isFinite(most) ? String(most) : '-1']];
  });
  return Object.fromEntries(raised);
}

/** Returns nothing for a member that does not respond. */
function probeMember(url: string, etcd: KvClientOptions): Promise<readonly Limits[]> {
  return using(connectKvClient({ ...etcd, endpoints: [url] }), async (kv) => {
    const status = await kv.status(CALL).catch(tolerate);
    if (status === undefined) return [];
    // etcd reports its quota only since 3.6.
    const quota = status.dbSizeQuota || (await readQuotaMetric(url, etcd));
    const limits = {
      'max-request-bytes': await probeRequestBytes(kv),
      'max-txn-ops': await persist(() => probeOperations(kv)),
      'quota-backend-bytes': quota !== undefined && quota < 0 ? Infinity : quota,
    };
    return [limits];
  });
}

function tolerate(error: unknown): undefined {
  if (error instanceof StoreError) return undefined;
  throw error;
}

/** Repeats a probe that fails, so that a stall does not become a finding. Returns undefined if it always fails. */
async function persist(probe: () => Promise<number | undefined>): Promise<number | undefined> {
  for (let attempt = 1; attempt <= ADOPT_LIMITS.probeAttempts; attempt++) {
    const answer = await probe().then((limit) => ({ limit }), tolerate);
    if (answer !== undefined) return answer.limit;
  }
  return undefined;
}

/**
 * Returns etcd's limit on the size of a request, or undefined if the probe fits. gRPC rejects an oversized message by
 * its announced length, and names the limit.
 */
export function probeRequestBytes(kv: Pick<KvClient, 'range'>): Promise<number | undefined> {
  const request = { ...EMPTY_RANGE_REQUEST, key: 'x'.repeat(ADOPT_LIMITS.probeBytes), serializable: true };
  return persist(() =>
    kv.range(request, PROBE).then(
      () => undefined,
      (error: Error) => {
        const [, limit] = /larger than max \(\d+ vs\. (\d+)\)/.exec(error.message) ?? [];
        return limit === undefined ? Promise.reject(error) : Number(limit) - GRPC_OVERHEAD_BYTES;
      },
    ),
  );
}

/** Bisects with transactions that only compare. A limit below the default counts as the default. Errors: StoreError. */
async function probeOperations(kv: KvClient): Promise<number | undefined> {
  const isAccepted = (count: number): Promise<boolean> =>
    kv.txn({ compare: Array(count).fill(unchangedSince('x', 0)), success: [], failure: [] }, PROBE).then(
      () => true,
      (error: unknown) =>
        error instanceof StoreError && error.code === 'TOO_MANY_OPS' ? false : Promise.reject(error),
    );
  let accepted: number = Settings.of('master').get('max-txn-ops');
  let rejected: number = ADOPT_LIMITS.probeOperations;
  if (!(await isAccepted(accepted + 1))) return accepted;
  if (await isAccepted(rejected)) return undefined;
  while (rejected - accepted > 1) {
    const middle = Math.floor((accepted + rejected) / 2);
    if (await isAccepted(middle)) accepted = middle;
    else rejected = middle;
  }
  return accepted;
}

async function readQuotaMetric(url: string, { tls = {} }: KvClientOptions): Promise<number | undefined> {
  const [ca, cert, key] = [tls.ca, tls.cert, tls.key].map((pem) => pem && Buffer.from(pem).toString());
  const request = { ...PROBE, url: `${url}/metrics`, accept: 'text/plain', maxBytes: ADOPT_LIMITS.metricsBytes };
  const response = await sendOnce({ ca, cert, key }, request).catch(() => undefined);
  return Number(/^etcd_server_quota_backend_bytes (\S+)$/m.exec(response?.text ?? '')?.[1]) || undefined;
}

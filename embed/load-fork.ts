import { setTimeout as pause } from 'node:timers/promises';
import { compactBytes } from '../apiserver/registry/stored-form.ts';
import { encodeStored } from '../apiserver/store/served-bytes.ts';
import { StoreError, type StoreErrorCode } from '../base/store-error.ts';
import { UsageError } from '../config/usage-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { ForkImage } from '../history/fork/image.ts';
import { FORK_LIMITS } from '../history/fork/limits.ts';
import { nodeClock } from '../io/node/clock.ts';
import { EMPTY_PUT_REQUEST, type PutRequest } from '../proto/gen/etcd.ts';
import { storeRetries, waitFor } from '../server/host/wait.ts';

/** The controllers that would change a fork as time passes, or because it lacks bootstrap tokens and CSI drivers. */
const IDLE_CONTROLLERS = [
  'cronjob',
  'ttl-after-finished',
  'certificatesigningrequest-cleaner',
  'bootstrapsigner',
  'attachdetach',
];

/** Returns the flags of a fork's API servers, which its user may override. */
export function defaultFlagsOf({ release, serviceRanges, nodePorts }: ForkImage): Readonly<Record<string, string>> {
  return {
    'emulated-version': release,
    ...(serviceRanges !== undefined && { 'service-cluster-ip-range': serviceRanges }),
    'service-node-port-range': nodePorts,
    controllers: ['*', 'workloads', ...IDLE_CONTROLLERS.map((name) => `-${name}`)].join(),
    // The source's bindings may admit anonymous users, which here would be all users of the machine.
    'anonymous-auth': 'false',
    // `keelson diff` reaches back to the start.
    'etcd-compaction-interval': '0s',
  };
}

/** Matches the flags with which an API server calls other servers, or looks for its objects elsewhere. */
const FOREIGN_FLAGS =
  /webhook|^(?:oidc-|authentication-config|authorization-config|encryption-|backup-|etcd-(?:servers|prefix)|simulated-nodes)/;

/** Rejects the flags that a fork cannot have. Errors: UsageError. */
export function checkForkFlags(flags: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(flags)) {
    const enablesWebhook = name === 'enable-admission-plugins' && String(value).includes('ImagePolicyWebhook');
    if (FOREIGN_FLAGS.test(name) || enablesWebhook)
      throw new UsageError(`a fork cannot have --${name}: it has its own store and nodes, and calls no other server`);
  }
}

/**
 * Writes the objects into an empty store, and returns its revision. The store is compacted there, so that no reader
 * takes the load for the objects' creation, or the fork's history for a complete one. Errors: StoreError.
 */
export async function loadImage({ entries }: ForkImage, kv: KvClient, caPem: string): Promise<number> {
  let batch: PutRequest[] = [];
  let sizeBytes = 0;
  for (const [key, { definition, json: copied }] of entries) {
    const json = ROOT_CA.test(key) ? withCa(copied, caPem) : copied;
    const value = json.length > FORK_LIMITS.jsonBytes ? (compactBytes(definition, json) ?? json) : json;
    const isFull = batch.length === FORK_LIMITS.batchObjects || sizeBytes + value.length > FORK_LIMITS.batchBytes;
    if (isFull && batch.length > 0) {
      await write(batch, kv);
      [batch, sizeBytes] = [[], 0];
    }
    batch.push({ ...EMPTY_PUT_REQUEST, key, value });
    sizeBytes += key.length + value.length;
  }
  const revision = await write(batch, kv);
  await persist((call) => kv.compact({ revision, physical: false }, call)).catch((error: unknown) => {
    // An attempt that timed out has succeeded.
    if (!(error instanceof StoreError && error.code === 'COMPACTED')) throw error;
  });
  return revision;
}

/**
 * Returns the store's revision once the controllers have adapted the copy to the fork's release, CA and address.
 * `idleRevision` reads it when they have no work in hand, but some of their work follows a short delay.
 */
export async function settledRevision(idleRevision: () => Promise<number>): Promise<number> {
  const untilMs = Date.now() + FORK_LIMITS.settleMs;
  for (let last = await idleRevision(); ; ) {
    await pause(FORK_LIMITS.quietMs);
    const revision = await idleRevision();
    if (revision === last || Date.now() >= untilMs) return revision;
    last = revision;
  }
}

const ROOT_CA = /^\/registry\/configmaps\/[^/]+\/kube-root-ca\.crt$/;

/**
 * Returns a kube-root-ca.crt ConfigMap with the fork's CA. Otherwise a controller would change it after the load, and
 * fill `keelson diff` with one change for each namespace.
 */
const withCa = (json: Buffer, caPem: string): Buffer =>
  encodeStored({ ...JSON.parse(json.toString()), data: { 'ca.crt': caPem } });

/** The store's failures that end with an election. */
const PASSING: readonly StoreErrorCode[] = ['NO_LEADER', 'LEADER_CHANGED', 'TIMEOUT', 'TIMEOUT_LEADER_FAILURE'];

async function write(puts: readonly PutRequest[], kv: KvClient): Promise<number> {
  const success = puts.map((requestPut) => ({ request: { case: 'requestPut', requestPut } as const }));
  const { header } = await persist((call) => kv.txn({ compare: [], success, failure: [] }, call));
  return header?.revision ?? 0;
}

function persist<T extends object>(attempt: (call: { readonly timeoutMs: number }) => Promise<T>): Promise<T> {
  const { batchMs: timeoutMs, retryMs: pauseMs } = FORK_LIMITS;
  const wait = { ...storeRetries(nodeClock, (code) => PASSING.includes(code)), timeoutMs, pauseMs };
  return waitFor(wait, () => attempt({ timeoutMs }));
}

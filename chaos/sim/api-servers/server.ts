import { generateKeyPairSync } from 'node:crypto';
import { signingKey, verifyingKey } from '../../../apiserver/authn/token-keys.ts';
import type { ServerSettings } from '../../../apiserver/composition/options.ts';
import { buildServerCore, type ServerCore } from '../../../apiserver/composition/server-core.ts';
import { API_CONTROLLERS } from '../../../apiserver/controller-runner/names.ts';
import { assert } from '../../../base/assert.ts';
import type { Prng } from '../../../base/prng.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { ActiveRun, SimMember } from '../sim-member.ts';
import { createFalsePresence } from './leader-writes.ts';

/** An API server in the process of a member: it starts, pauses and crashes with that process. */
export interface SimApiServer {
  readonly run: ActiveRun;
  readonly core: ServerCore;
}

/** Receives an API server's log messages. */
type LogListener = (member: string, message: string, fields: object) => void;

/**
 * Every API server of a run has the same kind of settings; compaction is so frequent that watches find their revision
 * gone.
 */
const COMPACTION_MS = 15_000;

/** Most objects that can be evicted are, and caches are dropped within a run. */
const EVICTION = { maxValuesBytes: 4096, minEvictedBytes: 0, idleCacheMs: 2_000 };

/** The process of an API server, as faults see it. */
export interface Host {
  readonly name: string;
  readonly prng: Prng;
  readonly clock: Clock;
  readonly isFaulty: () => boolean;
}

/** How the API servers of a run differ from the usual ones. */
export interface ServerVariant {
  /** `kv` is the client of the server's own member. */
  readonly settingsOf?: (kv: KvClient, host: Host) => Partial<ServerSettings>;
  /** Whether standbys wrongly conclude that the controllers' leader has exited. */
  readonly hasFalseExits?: boolean;
}

export interface SimApiServerOptions {
  readonly onLog: LogListener;
  readonly variant: ServerVariant;
  readonly isFaulty: () => boolean;
}

/** Starts one on the current run of a member. */
export function startApiServer(
  member: SimMember,
  run: ActiveRun,
  prng: Prng,
  { onLog, variant, isFaulty }: SimApiServerOptions,
): SimApiServer {
  const log = (fields: object, message: string): void => onLog(member.name, message, fields);
  const host = { name: member.name, prng, clock: run.clock, isFaulty };
  const core = buildServerCore({
    ...SETTINGS,
    eviction: EVICTION,
    clock: run.clock,
    random: prng,
    identity: member.name,
    kv: run.client,
    serviceAccounts: serviceAccounts(),
    logger: { info: () => undefined, warn: log, error: log },
    ...variant.settingsOf?.(run.client, host),
  });
  // The server retries until the store is available. Requests before that get a corresponding error.
  core
    .start(6443, variant.hasFalseExits ? createFalsePresence(member.name, host) : undefined)
    .catch((error: unknown) => onLog(member.name, 'cannot become ready', { err: error }));
  return { run, core };
}

/** The settings that all simulated API servers share. */
export const SETTINGS = {
  storePrefix: '/registry',
  compactionIntervalMs: COMPACTION_MS,
  packing: { wholeBytes: 1024, minPackedBytes: 0, maxDeltaShare: 1 },
  clientCaPem: 'the CA of clients',
  rootCaPem: 'the CA of the cluster',
  anonymous: false,
  authorizationModes: ['AlwaysAllow'],
  admission: { enable: [], disable: [] },
  maxReads: 400,
  maxWrites: 200,
  controllers: API_CONTROLLERS,
} as const satisfies Partial<ServerSettings>;

let known: ServerSettings['serviceAccounts'] | undefined;

/**
 * No client requests a token in a simulation, which cannot wait for an asynchronous signature: one key serves all runs.
 */
export function serviceAccounts(): ServerSettings['serviceAccounts'] {
  if (known !== undefined) return known;
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signing = signingKey(privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
  const verifying = verifyingKey(publicKey.export({ type: 'spki', format: 'pem' }).toString());
  assert(signing !== undefined && verifying !== undefined, 'keys on P-256 sign tokens');
  const issuers = ['https://sim'];
  known = { signing, verifying: [verifying], issuers, apiAudiences: issuers, maxTokenSeconds: 0 };
  return known;
}

import type { Random } from '../../base/random.ts';
import type { MasterAddress } from '../../base/usage-report.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import type { KeyPair } from '../../pki/certificate.ts';
import type { MemoryUse } from '../accounts/shortages.ts';
import type { PluginFlags } from '../admission/build.ts';
import type { AdmissionServices, AdmissionSettings } from '../admission/services.ts';
import type { ProxyIdentity } from '../aggregation/remote-client.ts';
import type { ServiceNetwork } from '../allocation/service-network.ts';
import type { RuntimeConfig } from '../api/runtime-config.ts';
import type { AuditSettings } from '../audit/audit-log.ts';
import type { RequestHeaders } from '../authn/front-proxy.ts';
import type { VerifyingKey } from '../authn/token-keys.ts';
import type { PackingLimits } from '../cache/packer.ts';
import type { Extension } from '../controller-api/api-client.ts';
import type { GuestLauncher } from '../controller-runner/process/host.ts';
import type { SilentServers } from '../controller-runner/silent-servers.ts';
import type { Deference } from '../controllers/kube-apiservers.ts';
import type { PastServices, ServePast } from '../endpoints/past.ts';
import type { Filter } from '../filters/exchange.ts';
import type { IdentityHeaders } from '../handlers/forwarded-headers.ts';
import type { KubeletAccess } from '../handlers/resource-call.ts';
import type { EvictionLimits } from '../registry/cache-pool.ts';
import type { Features } from '../scheme/features.ts';
import type { TransformerOf } from '../store/encryption/encryption.ts';
import type { OtherStore } from '../store/other-stores.ts';
import type { QuorumMonitor } from '../store/quorum-monitor.ts';
import type { AuthorizationMode, AuthorizationWebhook } from './authorization.ts';
import type { RemoteIdentitySettings } from './remote-identity.ts';
import type { WorkerRole } from './worker.ts';

/** Limits, timeouts and features that flags change. Each absent one has kube-apiserver's default. */
export interface Tuning {
  readonly requestTimeoutMs?: number;
  readonly minWatchSeconds?: number;
  /** The lifetime of Events. With 0, they do not expire. */
  readonly eventTtlSeconds?: number;
  /** Accepts legacy service-account tokens without looking up their Secret. */
  readonly skipsLegacyLookup?: boolean;
  readonly shutdownDelayMs?: number;
  readonly maxStreams?: number;
  readonly disablesHttp2?: boolean;
  readonly disablesCompression?: boolean;
  /** The served release and its gates. Default: `BASELINE_FEATURES`. */
  readonly features?: Features;
  /** The settings that /flagz shows, without secrets. */
  readonly flags?: Readonly<Record<string, string>>;
  /** The value of the Strict-Transport-Security header. */
  readonly hsts?: string;
  readonly storeHealthMs?: number;
  readonly storeReadyMs?: number;
  /** How long after the start /livez passes although the server is still starting. */
  readonly livezGraceMs?: number;
}

/** The settings of one API server, except those of its socket. */
export interface ServerSettings {
  readonly clock: Clock;
  /** The clock by which the store expires leases, if it differs. Default: `clock`. */
  readonly storeClock?: Clock;
  readonly random: Random;
  /** Names this server among those that share a store; the port is added. */
  readonly identity: string;
  /** Identifies the server in metrics across restarts. Default: `identity`. */
  readonly hostname?: string;
  /** Reports whether the server should now renew a Lease in kube-system for its host. Default: never. */
  readonly keepsIdentityLease?: (() => boolean) | undefined;
  /** When the server leaves the cluster's own objects to kube-apiservers on its store. Default: never. */
  readonly deference?: Deference | undefined;
  /** Owned by the caller; it is not closed with the server. */
  readonly kv: KvClient;
  /** Creates a client for each individual store server, for health checks. Defaults to checking `kv`. */
  readonly storeServers?: readonly (() => KvClient)[];
  /** The stores that hold some resources in place of `kv`. */
  readonly otherStores?: readonly OtherStore[];
  /** The prefix of all keys, `/registry`. */
  readonly storePrefix: string;
  /** How values are encrypted in the store. The result may change while the server runs. Default: no encryption. */
  readonly transformerOf?: TransformerOf;
  /** Returns the problem of a KMS plugin, if one has any. */
  readonly checkKms?: () => Promise<string | undefined>;
  /** How much of the store's history is kept; 0: this server does not compact. Default: five minutes. */
  readonly compactionIntervalMs?: number;
  /** Makes the handler of history, diff, undelete and revert. Default: they are not served. */
  readonly history?: (services: PastServices) => ServePast;
  /** How often the store's revision is noted, to find the state at a time. Default: only with other requests. */
  readonly revisionSampleMs?: number | undefined;
  /** Verifies client certificates; published for servers that authenticate the clients of this one. PEM. */
  readonly clientCaPem: string;
  /** Signs certificates that were requested and approved. Undefined if another program signs them. */
  readonly signingCa?: KeyPair;
  /** Published in every namespace as kube-root-ca.crt. */
  readonly rootCaPem: string;
  /** `rootCaPem` is only the serving certificate: it does not replace a published CA that has signed it. */
  readonly isRootCaFallback?: boolean;
  /** Requests without credentials are system:anonymous: everywhere, or on these paths. */
  readonly anonymous: boolean | readonly string[];
  /** New nodes may authenticate with the tokens that Secrets of kube-system hold. */
  readonly bootstrapTokens?: boolean;
  readonly remoteIdentity?: RemoteIdentitySettings;
  readonly tokenFile?: { readonly path: string; readonly csv: string };
  readonly serviceAccounts: {
    readonly signing: VerifyingKey;
    readonly verifying: readonly VerifyingKey[];
    /** The token issuers. The first one is used for new tokens. */
    readonly issuers: readonly string[];
    readonly apiAudiences: readonly string[];
    /** 0 means no limit. */
    readonly maxTokenSeconds: number;
    /** Whether Pods' tokens of 3,607 seconds stay valid for a year. Default: true. */
    readonly extendsTokens?: boolean;
    readonly jwksUri?: string;
  };
  /** The audit settings. If absent, nothing is recorded. */
  readonly audit?: AuditSettings;
  /** Consulted in order. Members of system:masters are allowed before any of them. */
  readonly authorizationModes: readonly (AuthorizationMode | AuthorizationWebhook)[];
  readonly admission: PluginFlags & { readonly settings?: AdmissionSettings };
  readonly callWebhook?: AdmissionServices['callWebhook'];
  /** Defaults to kube-apiserver's service network. */
  readonly serviceNetwork?: ServiceNetwork;
  /** The endpoint of this server in the Service `kubernetes`. Default: it has none. */
  readonly endpoint?: { readonly address: string | undefined; readonly isKept: boolean };
  /** The credentials that kubelets get, and the CA of theirs. */
  readonly kubelets?: KubeletAccess;
  /** This server's identity towards aggregated API servers. Default: no client certificate. */
  readonly proxyClient?: () => ProxyIdentity;
  /** How proxies name their users in headers: published for aggregated API servers. */
  readonly requestHeaders?: RequestHeaders;
  /** Whether this server also trusts proxies with a certificate from that CA. Default: false. */
  readonly trustsFrontProxies?: boolean;
  /** Maximum number of requests in flight; 0 means no limit. Priority and fairness uses the sum of both limits. */
  readonly maxReads: number;
  readonly maxWrites: number;
  /** Whether API Priority and Fairness is enabled. Default true. */
  readonly priorityAndFairness?: boolean;
  /** Headers that are removed from requests to other servers. Default: those of `requestHeaders`. */
  readonly identityHeaders?: IdentityHeaders;
  /** Containers may be privileged. Default: true. */
  readonly allowPrivileged?: boolean;
  /** Overrides of the versions that are served by default. */
  readonly runtimeConfig?: RuntimeConfig;
  /** Names of controllers/names.ts. */
  readonly controllers: readonly string[];
  /** Whether controllers that have paused for a live kube-controller-manager or kube-scheduler never resume. */
  readonly staysPaused?: boolean | undefined;
  /** Additional controllers and kinds: the workloads. */
  readonly extension?: Extension;
  /** The process that runs the extension's controllers and role aggregation. Default: they run in this one. */
  readonly controllersProcess?: GuestLauncher | undefined;
  /**
   * Serves a copy of another cluster's store for reading. The server writes nothing, and calls none of the servers that
   * the objects name.
   */
  readonly isReadOnlyCopy?: boolean;
  /**
   * Serves another server's live store, for a comparison. It runs no controller and writes nothing of its own, and
   * admission takes every request for a dry run. `kv` must discard the writes of requests.
   */
  readonly isTrial?: boolean | undefined;
  /** Sees every authenticated request before limits and authorization, for fault injection. */
  readonly interceptor?: Filter | undefined;
  /**
   * Measures a process that the server has to itself: its memory, and the total time in which its thread was busy.
   * Default: the server notices no shortage.
   */
  readonly host?: { readonly memory: () => MemoryUse; readonly busyMs: () => number } | undefined;
  /** Lists the masters for the usage report. It never rejects, and waits only briefly. */
  readonly listMasters?: (() => Promise<readonly MasterAddress[] | undefined>) | undefined;
  /** Whether `kv` is one member on this machine, so that its verdict on its clock holds for this server too. */
  readonly hasOwnMember?: boolean;
  /** The servers whose leadership and endpoints this one ends at once. Default: their leases expire. */
  readonly silentServers?: SilentServers | undefined;
  /** Returns additional headers for the response of /readyz. Whoever may call it can read them. */
  readonly readinessHeaders?: (() => Readonly<Record<string, string>>) | undefined;
  /** Ends the watches while the store has no quorum. Default: they stay open. */
  readonly quorum?: QuorumMonitor | undefined;
  /** Default: the server is alone on its port. */
  readonly worker?: WorkerRole | undefined;
  readonly tuning?: Tuning;
  readonly packing?: PackingLimits;
  readonly eviction?: EvictionLimits;
  readonly logger: Logger;
}

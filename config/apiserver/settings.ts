import type { PluginFlags } from '../../apiserver/admission/build.ts';
import type { AdmissionSettings } from '../../apiserver/admission/services.ts';
import type { ServiceNetwork } from '../../apiserver/allocation/service-network.ts';
import type { RuntimeConfig } from '../../apiserver/api/runtime-config.ts';
import type { Tuning } from '../../apiserver/composition/options.ts';
import type { Deference } from '../../apiserver/controllers/kube-apiservers.ts';
import type { KubeletAccess } from '../../apiserver/handlers/resource-call.ts';
import type { ClientTls } from '../../etcd-client/channel.ts';
import type { KeyPair } from '../../pki/certificate.ts';
import type { AddonSettings } from '../../workloads/addons/settings.ts';
import type { ControllerSettings } from '../../workloads/controller-settings.ts';
import type { NodeSettings } from '../../workloads/node-settings.ts';
import type { LogLevel } from '../log-level.ts';
import type { AuditOptions } from './audit-options.ts';
import type { AuthenticationSettings } from './authentication-options.ts';
import type { authorizationModes } from './authorization-options.ts';
import type { EncryptionSettings } from './encryption-options.ts';
import type { FrontProxySettings } from './front-proxy-options.ts';
import type { StoreOverrides } from './store-overrides.ts';
import type { namedCertificates } from './tuning-options.ts';

/** The validated settings of an API server. All files have been read; nothing has been written yet. */
export interface ApiServerSettings {
  readonly bindAddress: string;
  readonly port: number;
  /** The absolute directory in which certificates and keys that no flag names are created. */
  readonly certDir: string;
  /** Path of the administrator's kubeconfig; undefined if none is written. */
  readonly adminKubeconfig: string | undefined;
  /** Additional names and addresses for the generated serving certificate. */
  readonly hosts: readonly string[];
  readonly serving?: KeyPair;
  readonly clientCaPem?: string;
  /** Read together with `clientCaPem`, so that no reload lets the two overlap. */
  readonly proxyCaPem?: string | undefined;
  readonly rootCaPem?: string;
  readonly named: ReturnType<typeof namedCertificates>;
  /** Reads the files of these again. Errors: UsageError. */
  readonly rereadCertificates: () => Pick<ApiServerSettings, 'serving' | 'clientCaPem' | 'proxyCaPem' | 'named'>;
  readonly tlsVersion: 'TLSv1.2' | 'TLSv1.3';
  /** Cipher suites, by their OpenSSL names. */
  readonly ciphers?: string;
  /** The interval between compactions. 0 disables them. */
  readonly compactionIntervalMs: number;
  readonly tokenFile?: { readonly path: string; readonly csv: string };
  readonly authentication: AuthenticationSettings;
  readonly serviceAccountKeys?: readonly string[];
  readonly serviceAccountSigningKey?: string;
  readonly issuers: readonly string[];
  readonly jwksUri?: string;
  readonly maxTokenSeconds: number;
  readonly extendsTokens: boolean;
  readonly apiAudiences: readonly string[];
  readonly authorizationModes: ReturnType<typeof authorizationModes>;
  /** Reads --authorization-config again; absent without that flag. Errors: UsageError. */
  readonly rereadAuthorization?: () => ReturnType<typeof authorizationModes>;
  /** Returns the present text of the file that a flag names. Errors: UsageError. */
  readonly configText: (flag: 'authentication-config' | 'authorization-config') => string;
  readonly runtimeConfig: RuntimeConfig;
  readonly allowPrivileged: boolean;
  readonly admission: PluginFlags & { readonly settings: AdmissionSettings };
  readonly serviceNetwork: ServiceNetwork;
  readonly endpoint: { readonly address: string | undefined; readonly isKept: boolean };
  readonly deference: Deference | undefined;
  readonly maxReads: number;
  readonly maxWrites: number;
  readonly priorityAndFairness: boolean;
  readonly controllers: readonly string[];
  readonly controllerSettings: ControllerSettings;
  readonly nodes: NodeSettings;
  readonly addons: AddonSettings | undefined;
  readonly simulatedNodes: number;
  readonly simulationFile: string | undefined;
  readonly frontProxy: FrontProxySettings;
  /** Reads the files of `frontProxy.proxyClient` again. Errors: UsageError. */
  readonly rereadProxyClient: () => KeyPair | undefined;
  readonly storePrefix: string;
  /** Whether the store is the member that the same command runs. */
  readonly hasOwnMember: boolean;
  readonly overrides: StoreOverrides;
  /** Reads the certificates for connections to stores. Errors: UsageError. */
  readonly rereadStoreTls: () => ClientTls;
  /** Absent if the store is not encrypted. */
  readonly encryption?: EncryptionSettings;
  /** Absent if auditing is disabled. */
  readonly audit?: AuditOptions;
  readonly logLevel: LogLevel;
  /** The credentials for kubelets, as PEM text. */
  readonly kubelets: KubeletAccess;
  /** Reads their files again. Errors: UsageError. */
  readonly rereadKubelets: () => KubeletAccess;
  readonly tuning: Tuning;
  /** Flags that were given and have no effect, for a line in the log. */
  readonly idle: readonly string[];
}

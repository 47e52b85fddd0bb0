import type { Toleration } from '../../api/core/pod-spec/scheduling.ts';
import type { KubeObject } from '../../scheme/json.ts';
import type { Renewable } from '../../webhooks/kubeconfig-file.ts';
import type { EventLimit, LimitedResource, PodSecurityConfiguration } from './shapes.ts';

/** The image policy webhook, and how long its decisions are cached. */
export interface ImagePolicy {
  readonly webhook: WebhookAccess;
  /** How long responses are cached. */
  readonly allowMs: number;
  readonly denyMs: number;
  readonly retryMs: number;
  /** The decision when the webhook does not answer. */
  readonly defaultAllow: boolean;
}

/** A webhook's address and this server's credentials for it, from a kubeconfig. */
export interface WebhookAccess extends Credentials {
  readonly url: string;
  readonly ca?: string;
  readonly serverName?: string;
  readonly isUnverified?: boolean;
}

/** The PEM-encoded credentials with which this server authenticates to a webhook. */
export interface Credentials {
  readonly cert?: string;
  readonly key?: string;
  /** The header `Authorization`. */
  readonly authorization?: string;
  /** Returns the present values, if some are in files of their own. */
  readonly renewed?: () => Renewable;
}

/** The users of a kubeconfig by name. The names select the webhooks that they apply to. */
export interface WebhookCredentials {
  readonly users: Readonly<Record<string, Credentials>>;
  /** The current context's user, which applies to all other webhooks. */
  readonly current?: string;
}

/** The plugins that can read their objects from files. */
export type ManifestPlugin = `${'Mutating' | 'Validating'}Admission${'Policy' | 'Webhook'}`;

/** The positions that mutating webhooks from files can have among the stored ones. */
export const STATIC_ORDERS = ['ByName', 'StaticFirst', 'StaticLast'] as const;
export type StaticOrder = (typeof STATIC_ORDERS)[number];

/** A file in a plugin's `staticManifestsDir`. */
export interface ManifestFile {
  readonly plugin: ManifestPlugin;
  readonly path: string;
  readonly text: string;
}

/** The objects of those files by their resource, ordered by name. */
export type StaticObjects = Readonly<Record<string, readonly KubeObject[]>>;

export interface StaticManifests {
  /** Replaced when the files have changed and are valid. */
  objects: StaticObjects;
  /** The plugins that have a directory. */
  readonly plugins: readonly ManifestPlugin[];
  readonly staticOrder?: StaticOrder | undefined;
  readonly readFiles: (plugin: ManifestPlugin) => readonly ManifestFile[];
}

/** The settings in `--admission-control-config-file`, by plugin; checked. */
export interface PluginConfigurations {
  readonly eventLimits?: readonly EventLimit[];
  readonly imagePolicy?: ImagePolicy;
  /** Selectors by namespace. `clusterDefaultNodeSelector` is the default. */
  readonly nodeSelectors?: Readonly<Record<string, string>>;
  readonly tolerations?: { readonly defaults: readonly Toleration[]; readonly allowed: readonly Toleration[] };
  readonly podSecurity?: PodSecurityConfiguration;
  readonly limitedResources?: readonly LimitedResource[];
  readonly mutatingCredentials?: WebhookCredentials;
  readonly validatingCredentials?: WebhookCredentials;
  readonly staticOrder?: StaticOrder;
  readonly manifestDirectories?: readonly (readonly [ManifestPlugin, path: string])[];
}

/** Reads a text file, or one with PEM blocks. The caller decides which error an unreadable file raises. */
export type ReadFile = (path: string, form?: 'pem') => string;

import type { Toleration } from '../../api/core/pod-spec/scheduling.ts';
import type { EventLimit, LimitedResource, PodSecurityConfiguration } from './shapes.ts';

/** The webhook that decides about images, and how long its decisions are kept. */
export interface ImagePolicy {
  readonly webhook: WebhookAccess;
  /** How long responses are cached. */
  readonly allowMs: number;
  readonly denyMs: number;
  readonly retryMs: number;
  /** The decision when the webhook does not answer. */
  readonly defaultAllow: boolean;
}

/** Where a webhook is and how this server proves itself, from a kubeconfig. */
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
}

/** The users of a kubeconfig by name. The names select the webhooks that they apply to. */
export interface WebhookCredentials {
  readonly users: Readonly<Record<string, Credentials>>;
  /** The user of the current context, for all others. */
  readonly current?: string;
}

/** The settings in `--admission-control-config-file`, by plugin; checked. */
export interface PluginConfigurations {
  readonly eventLimits?: readonly EventLimit[];
  readonly imagePolicy?: ImagePolicy;
  /** By namespace; `clusterDefaultNodeSelector` is for all. */
  readonly nodeSelectors?: Readonly<Record<string, string>>;
  readonly tolerations?: { readonly defaults: readonly Toleration[]; readonly allowed: readonly Toleration[] };
  readonly podSecurity?: PodSecurityConfiguration;
  readonly limitedResources?: readonly LimitedResource[];
  readonly mutatingCredentials?: WebhookCredentials;
  readonly validatingCredentials?: WebhookCredentials;
}

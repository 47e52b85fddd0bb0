import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { BuiltInKind, ClusterObjects } from '../api/cluster-objects.ts';
import type { Namespace } from '../api/core/namespace.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Reader } from '../dependency.ts';
import { notFound } from '../errors.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { Registry } from '../registry/registry.ts';
import type { Features } from '../scheme/features.ts';
import type { PluginConfigurations, StaticManifests } from './configuration/settings.ts';
import type { callWebhook } from './extensions/webhook-client.ts';
import type { AdmissionTimers, PodSecurityCounters } from './timers.ts';

/** Returns an object that must exist. Errors: ApiError 404. */
export async function requireObject<T>(
  objects: ClusterObjects,
  kind: BuiltInKind,
  namespace: string,
  name: string,
): Promise<T> {
  const found = name === '' ? undefined : await objects.find<T>(kind, namespace, name);
  if (found !== undefined) return found;
  // kube-apiserver's listers name the resource in the singular.
  const [plural = '', ...group] = kind.split('.');
  throw notFound({ group: group.join('.'), resource: plural.slice(0, -1) }, name);
}

/** Returns a namespace on which a request depends. Errors: ApiError 404. */
export async function requireNamespace(
  objects: ClusterObjects,
  name: string,
  reader: Reader<Namespace>,
): Promise<Namespace> {
  const found = name === '' ? undefined : await objects.find<Namespace>('namespaces', '', name, reader);
  if (found === undefined) throw notFound({ group: '', resource: 'namespaces' }, name);
  return found;
}

/** Settings of plug-ins that come from flags. */
export interface AdmissionSettings {
  /** Seconds that Pods stay on a node that is not ready. */
  readonly notReadyTolerationSeconds: number;
  /** Seconds that Pods stay on a node that is unreachable. */
  readonly unreachableTolerationSeconds: number;
  /** The content of the configuration file. */
  readonly plugins?: PluginConfigurations;
  /** The webhooks and policies that are read from files. */
  readonly manifests?: StaticManifests | undefined;
}

export const DEFAULT_ADMISSION_SETTINGS: AdmissionSettings = {
  notReadyTolerationSeconds: 300,
  unreachableTolerationSeconds: 300,
};

/** Everything that a plug-in can use. */
export interface AdmissionServices {
  readonly features: Features;
  readonly objects: ClusterObjects;
  readonly createNamespace: (name: string) => Promise<unknown>;
  readonly authorizer: Authorizer;
  readonly catalog: Catalog;
  /** The registry for the server's own writes. */
  readonly registry: Registry;
  readonly settings: AdmissionSettings;
  /** Whether this server runs the controller of ResourceQuotas. */
  readonly hasQuotaController?: boolean;
  readonly clock: Clock;
  readonly random: Random;
  /** Replaces the network between the server and its admission webhooks, for the simulator. */
  readonly callWebhook?: typeof callWebhook | undefined;
  readonly timers?: AdmissionTimers;
  readonly podSecurityCounters?: PodSecurityCounters;
}

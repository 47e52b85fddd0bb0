import { applyMergePatch } from '../../apiserver/patch/merge-patch.ts';
import type { Json as MutableJson } from '../../apiserver/scheme/json.ts';
import { UsageError } from '../../config/usage-error.ts';
import { createCa, issueServing } from '../../pki/certificate.ts';
import { type JsonObject, objectsAt, textAt, valueAt } from '../state/entry.ts';
import { nameOf, namespaceOf, ofKind, selects, servicesCalledBy, type Target, targetsOf } from './manifests.ts';

/** An operator's manifests, adapted to a test. All runs install the same release, so its certificate is no difference. */
export interface Release {
  readonly target: Target;
  readonly objects: readonly JsonObject[];
  /** `tls.crt`, `tls.key` and `ca.crt`, valid for the Services that select the operator. */
  readonly certificate: Readonly<Record<string, string>>;
  /** The Secrets that would get a certificate from an issuer such as cert-manager. */
  readonly certificateSecrets: readonly string[];
}

export interface ReleaseOptions {
  /** `DEPLOYMENT[/CONTAINER]`, or empty for the likeliest one. */
  readonly choice: string;
  readonly replicas: number;
  readonly note: (text: string) => void;
}

/** Chooses the container that the program replaces, and adapts the manifests. Errors: UsageError. */
export function releaseOf(given: readonly JsonObject[], { choice, replicas, note }: ReleaseOptions): Release {
  const isBare = choice === '' && targetsOf(given).length === 0;
  const all = isBare ? [...given, ...ADMINISTRATOR] : given;
  const targets = targetsOf(all);
  const target = targets.find(({ id }) => choice === '' || `${id}/`.startsWith(`${choice}/`));
  if (target === undefined)
    throw new UsageError(
      `--deployment: ${choice} is not in --deploy, which has ${targets.map(({ id }) => id).join(', ') || 'no Deployment'}`,
    );
  note(isBare ? '--deploy has no Deployment, so the program is an administrator' : `the program runs as ${target.id}`);
  const { deployment } = target;
  const services = ofKind(all, 'Service').filter((service) => selects(service, deployment));
  const declared = ['default', ...ofKind(all, 'Namespace').map(nameOf)];
  const namespaces = [...new Set(all.map(namespaceOf))].filter((name) => !declared.includes(name));
  // A webhook that is registered before its Deployment would reject the objects between them.
  const rankOf = (object: JsonObject): number => ('webhooks' in object ? 2 : Number(object === deployment));
  const objects = [
    ...namespaces.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
    ...all
      .toSorted((a, b) => rankOf(a) - rankOf(b))
      .map((object) => (object === deployment ? simulated(object, replicas) : withoutCaBundles(object))),
  ];
  return {
    target,
    objects,
    certificate: issueCertificate(services),
    certificateSecrets: certificateSecretsOf(all, target),
  };
}

const NAME = 'keelson-chaos-program';
const ADMINISTRATOR: readonly JsonObject[] = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: NAME } },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: NAME },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'default', name: NAME }],
  },
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: NAME },
    spec: {
      selector: { matchLabels: { app: NAME } },
      template: {
        metadata: { labels: { app: NAME } },
        spec: { serviceAccountName: NAME, containers: [{ name: 'program', image: NAME }] },
      },
    },
  },
];

const patched = (object: JsonObject, patch: JsonObject): JsonObject =>
  applyMergePatch(object as MutableJson, patch as MutableJson) as JsonObject;

const PROGRAM_TAINT = { key: 'simulation.keelson/program', effect: 'NoSchedule' } as const;

/** The preferred node of the program's Pods. A fork that lacks it gets this one, which takes no other Pods. */
export const PROGRAM_NODE = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1' },
  spec: { taints: [PROGRAM_TAINT] },
  status: { capacity: { cpu: '16', memory: '64Gi', 'ephemeral-storage': '100Gi', pods: '110' } },
} as const;

/**
 * Returns a Deployment whose Pods are ready at once and for good. They prefer one node, so that all runs start alike,
 * but pass the scheduler, so that cordons and taints apply to them.
 */
function simulated(deployment: JsonObject, replicas: number): JsonObject {
  const settings = {
    'start-seconds': '0',
    'ready-seconds': '0',
    ready: 'true',
    'run-seconds': 'forever',
    'ignore-missing': 'true',
  };
  const annotations = Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [`simulation.keelson/${key}`, value]),
  );
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [PROGRAM_NODE.metadata.name] }] };
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: null,
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }],
  };
  const spec = {
    nodeName: null,
    schedulerName: null,
    hostNetwork: null,
    affinity: { nodeAffinity, podAffinity: null, podAntiAffinity: null },
    tolerations: [...objectsAt(deployment, 'spec', 'template', 'spec', 'tolerations'), PROGRAM_TAINT],
    nodeSelector: null,
    topologySpreadConstraints: null,
  };
  return patched(deployment, {
    spec: { replicas, minReadySeconds: null, template: { metadata: { annotations }, spec } },
  });
}

/** A shipped `caBundle` is usually a placeholder. Without one, the API server trusts a Service's local port. */
function withoutCaBundles(object: JsonObject): JsonObject {
  if (servicesCalledBy(object).length === 0) return object;
  const webhook = { clientConfig: { caBundle: null } };
  if (!('webhooks' in object)) return patched(object, { spec: { conversion: { webhook } } });
  const adapt = (one: JsonObject): JsonObject =>
    valueAt(one, 'clientConfig', 'service') ? patched(one, webhook) : one;
  return { ...object, webhooks: objectsAt(object, 'webhooks').map(adapt) };
}

function issueCertificate(services: readonly JsonObject[]): Release['certificate'] {
  const names = services.map((service) => `${nameOf(service)}.${namespaceOf(service)}.svc`);
  const hosts = ['localhost', ...names.flatMap((name) => [name, `${name}.cluster.local`])];
  const ca = createCa('keelson-chaos-ca', Date.now());
  const { certificatePem, keyPem } = issueServing(ca, { commonName: NAME }, hosts, Date.now());
  return { 'tls.crt': certificatePem, 'tls.key': keyPem, 'ca.crt': ca.certificatePem };
}

function certificateSecretsOf(objects: readonly JsonObject[], { deployment }: Target): readonly string[] {
  const issued = ofKind(objects, 'Certificate').map((certificate) => textAt(certificate, 'spec', 'secretName'));
  return objectsAt(deployment, 'spec', 'template', 'spec', 'volumes').flatMap((volume) => {
    const name = textAt(volume, 'secret', 'secretName');
    // A program that can start without the Secret probably creates it.
    const isRequired = name !== '' && valueAt(volume, 'secret', 'optional') !== true;
    return issued.includes(name) || (isRequired && /cert|tls|webhook/.test(`${name} ${volume['name']}`)) ? [name] : [];
  });
}

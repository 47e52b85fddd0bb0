import type { ChildKind, Role } from '../traits.ts';
import type { Resource } from './client.ts';
import { traits } from './variant.ts';

/** The custom resource. `tier` never changes, and a child gets it when it is created. */
export interface App extends Resource {
  readonly spec: { readonly tier: string; readonly version: string; readonly extra: boolean };
  readonly status?: Partial<Record<Role, Summary>> & {
    readonly observedGeneration?: number;
    readonly checks?: number;
    readonly conditions?: readonly Condition[];
  };
}

export interface Condition {
  readonly type: string;
  readonly status: string;
}

export interface Child extends Resource {
  readonly data?: { readonly password?: string };
  readonly spec?: {
    readonly clusterIP?: string;
    readonly ports?: readonly { readonly nodePort?: number }[];
    readonly nodeName?: string;
    readonly volumeName?: string;
  };
  readonly status?: {
    readonly podIP?: string;
    readonly hostIP?: string;
    readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string }[] };
  };
}

/** What an App's status shows of a child. Every field is always present, so that a merge patch replaces all. */
export type Summary = ReturnType<typeof summarize>;

export const APP_TYPE = { apiVersion: 'verdicts.keelson.test/v1', kind: 'App' } as const;
export const APPS = `/apis/${APP_TYPE.apiVersion}/namespaces/default/apps`;
export const CORE = '/api/v1/namespaces/default';
export const FINALIZER = 'verdicts.keelson.test/children';

const service = (type: string) => ({ kind: 'Service', spec: { type, ports: [{ port: 80 }] } });
const TEMPLATES: Readonly<Record<ChildKind, { readonly kind: string; readonly spec?: object }>> = {
  ConfigMap: { kind: 'ConfigMap' },
  Secret: { kind: 'Secret' },
  ClusterIP: service('ClusterIP'),
  NodePort: service('NodePort'),
  LoadBalancer: service('LoadBalancer'),
  Pod: { kind: 'Pod', spec: { containers: [{ name: 'app', image: 'app' }] } },
  Claim: {
    kind: 'PersistentVolumeClaim',
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    },
  },
};

export const ROLES: readonly Role[] = traits.first === 'main' ? ['main', 'extra'] : ['extra', 'main'];
export const collectionOf = (role: Role): string =>
  `${CORE}/${TEMPLATES[traits.children[role].kind].kind.toLowerCase()}s`;
export const CHILD_COLLECTIONS: readonly string[] = [...new Set(ROLES.map(collectionOf))];
export const roleOf = ({ metadata }: Child): Role => (metadata.labels?.['role'] === 'main' ? 'main' : 'extra');
export const appNameOf = ({ metadata }: Child): string => metadata.labels?.['app'] ?? '';
export const pathOf = (child: Child): string => `${collectionOf(roleOf(child))}/${child.metadata.name}`;

/** Returns a child as the controller wants it. It keeps the tier and the password of an existing one. */
export function desiredChild({ metadata: { name, uid }, spec }: App, role: Role, existing?: Child) {
  const { kind, hasGeneratedName } = traits.children[role];
  const fresh = hasGeneratedName ? { generateName: `${name}-${role}-` } : { name: `${name}-${role}` };
  const password = existing?.data?.password ?? btoa(Math.random().toFixed(16).slice(2));
  return {
    apiVersion: 'v1',
    ...TEMPLATES[kind],
    ...(kind === 'Secret' && { data: { password } }),
    metadata: {
      ...(existing ? { name: existing.metadata.name, uid: existing.metadata.uid } : fresh),
      labels: {
        app: name,
        role,
        owner: uid,
        version: spec.version,
        tier: existing?.metadata.labels?.['tier'] ?? spec.tier,
      },
      ...(traits.cleanup === 'owner-references' && { ownerReferences: [{ ...APP_TYPE, name, uid, controller: true }] }),
    },
  };
}

/** Copies the values that the cluster has assigned to a child, alone and as part of a text. */
export function summarize(child: Child | undefined) {
  const { spec, status } = child ?? {};
  const address = spec?.clusterIP ?? status?.podIP ?? '';
  const nodePort = spec?.ports?.[0]?.nodePort ?? 0;
  const host = status?.loadBalancer?.ingress?.[0]?.ip ?? status?.hostIP ?? address;
  return {
    name: child?.metadata.name ?? '',
    address,
    nodePort,
    url: host && `http://${host}:${nodePort || 80}/`,
    node: spec?.nodeName ?? '',
    volume: spec?.volumeName ?? '',
  };
}

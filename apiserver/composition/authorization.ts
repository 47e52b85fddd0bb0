import type { Authorizer } from '../authz/authorizer.ts';
import { alwaysAllow, alwaysDeny, mastersAuthorizer } from '../authz/modes.ts';
import { nodeAuthorizer } from '../authz/node/node-authorizer.ts';
import { NodeIndex } from '../authz/node/node-index.ts';
import { PolicyIndex } from '../authz/policy-index.ts';
import { rbacAuthorizer } from '../authz/rbac.ts';
import { type AuthorizationWebhookOptions, webhookAuthorizer } from '../authz/webhook.ts';
import { isOwnController } from '../controller-runner/identities.ts';
import type { AuthorizationMetrics } from '../filters/authorization-metrics.ts';
import { builtInsOf } from '../lookup.ts';
import type { Features } from '../scheme/features.ts';
import type { WebhookTarget } from '../webhooks/kubeconfig-file.ts';
import { WebhookServer } from '../webhooks/webhook-server.ts';
import type { Storage } from './storage.ts';

export type AuthorizationMode = 'RBAC' | 'AlwaysAllow' | 'AlwaysDeny' | 'Node';

/** A webhook among the authorizers. */
export interface AuthorizationWebhook extends Omit<AuthorizationWebhookOptions, 'onError'> {
  readonly target: WebhookTarget;
}

export interface Authorization {
  /**
   * The authorizers of these modes, in the order in which they are asked. Errors: Error for Node when it
   * was off at the start, because its index does not exist.
   */
  readonly choose: (modes: readonly (AuthorizationMode | AuthorizationWebhook)[]) => readonly Authorizer[];
  /** Ends the connections to webhooks. */
  readonly close: () => void;
  /** The roles and bindings of RBAC; undefined without those kinds. */
  readonly policies: PolicyIndex | undefined;
  /** The index of the Node authorizer; undefined when it is off. */
  readonly nodes: NodeIndex | undefined;
}

/** Builds the authorizers of the enabled modes. The built-in kinds must be in the catalog. */
export function buildAuthorization(
  modes: readonly (AuthorizationMode | AuthorizationWebhook)[],
  storage: Storage,
  {
    features,
    metrics,
    onError,
  }: {
    readonly metrics: AuthorizationMetrics;
    readonly features: Features;
    readonly onError: (what: string, error: unknown) => void;
  },
): Authorization {
  // Roles are checked for escalation in every mode, and a reloaded configuration may turn RBAC on.
  const policies = policyIndex(storage);
  const nodes = modes.includes('Node') ? nodeIndex(storage) : undefined;
  const authorizerOf: Readonly<Record<AuthorizationMode, Authorizer | undefined>> = {
    RBAC: policies && rbacAuthorizer(policies),
    Node: nodes && nodeAuthorizer(nodes, features),
    AlwaysAllow: alwaysAllow,
    AlwaysDeny: alwaysDeny,
  };
  const servers: WebhookServer[] = [];
  const askedAt = (webhook: AuthorizationWebhook): Authorizer => {
    const server = new WebhookServer(webhook.target);
    servers.push(server);
    return webhookAuthorizer(server, { ...webhook, onError, observer: metrics.observerOf(webhook.name) });
  };
  const choose: Authorization['choose'] = (chosen) => [
    mastersAuthorizer,
    ...chosen.map((mode) => {
      const authorizer = typeof mode === 'string' ? authorizerOf[mode] : askedAt(mode);
      if (authorizer === undefined) throw new Error(`the authorizer ${mode} can only be added by a restart`);
      const labels =
        typeof mode === 'string' ? { name: mode.toLowerCase(), type: mode } : { name: mode.name, type: 'Webhook' };
      return metrics.counted(authorizer, labels);
    }),
    ...(chosen.includes('RBAC') ? [] : [onlyForControllers(authorizerOf.RBAC ?? alwaysAllow)]),
  ];
  const close = (): void => {
    for (const server of servers) server.close();
  };
  return { choose, policies, nodes, close };
}

/** Lets this server's own controllers use their roles when the mode RBAC is off. */
const onlyForControllers = (roles: Authorizer): Authorizer => ({
  name: 'controllers',
  authorize: async (request) =>
    isOwnController(request.user) ? roles.authorize(request) : { decision: 'no-opinion', reason: '' },
  rulesFor: alwaysDeny.rulesFor,
});

function policyIndex({ catalog, registry }: Storage): PolicyIndex | undefined {
  const kinds = builtInsOf(catalog, 'rbac.authorization.k8s.io', [
    'clusterroles',
    'clusterrolebindings',
    'roles',
    'rolebindings',
  ] as const);
  if (kinds === undefined) return undefined;
  return new PolicyIndex({
    clusterRoles: registry.cache(kinds.clusterroles),
    clusterRoleBindings: registry.cache(kinds.clusterrolebindings),
    roles: registry.cache(kinds.roles),
    roleBindings: registry.cache(kinds.rolebindings),
  });
}

function nodeIndex({ catalog, registry, clock }: Storage): NodeIndex {
  const cacheOf = (group: string, plural: string) => {
    const definition = catalog.lookup(group, 'v1', plural);
    return definition === undefined ? undefined : registry.cache(definition);
  };
  const caches = {
    pods: cacheOf('', 'pods'),
    persistentVolumes: cacheOf('', 'persistentvolumes'),
    volumeAttachments: cacheOf('storage.k8s.io', 'volumeattachments'),
    resourceSlices: cacheOf('resource.k8s.io', 'resourceslices'),
    podCertificateRequests: cacheOf('certificates.k8s.io', 'podcertificaterequests'),
  };
  return new NodeIndex(caches, clock);
}

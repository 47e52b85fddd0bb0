import type { FlowSchemaSpec, PolicyRulesWithSubjects, ResourcePolicyRule, Subject } from './flow-schema.ts';
import type { PriorityLevelConfigurationSpec } from './priority-level-configuration.ts';

/**
 * The FlowSchemas and priority levels that every cluster starts with. Source: apiserver pkg/apis/flowcontrol/bootstrap.
 */

const group = (name: string): Subject => ({ kind: 'Group', group: { name } });
const user = (name: string): Subject => ({ kind: 'User', user: { name } });
const serviceAccounts = (namespace: string): Subject => ({
  kind: 'ServiceAccount',
  serviceAccount: { namespace, name: '*' },
});

const resources = (verbs: string[], apiGroup: string, names: string[], clusterScope = false): ResourcePolicyRule => ({
  verbs,
  apiGroups: [apiGroup],
  resources: names,
  ...(clusterScope ? { clusterScope } : {}),
  namespaces: ['*'],
});

const everything = (...subjects: Subject[]): PolicyRulesWithSubjects => ({
  subjects,
  resourceRules: [resources(['*'], '*', ['*'], true)],
  nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
});

const flow = (
  level: string,
  matchingPrecedence: number,
  by: 'ByUser' | 'ByNamespace' | undefined,
  rule: PolicyRulesWithSubjects,
): FlowSchemaSpec => ({
  priorityLevelConfiguration: { name: level },
  matchingPrecedence,
  ...(by === undefined ? {} : { distinguisherMethod: { type: by } }),
  rules: [rule],
});

const limited = (
  nominalConcurrencyShares: number,
  lendablePercent: number,
  queues?: readonly [queues: number, handSize: number],
): PriorityLevelConfigurationSpec => ({
  type: 'Limited',
  limited: {
    nominalConcurrencyShares,
    limitResponse:
      queues === undefined
        ? { type: 'Reject' }
        : { type: 'Queue', queuing: { queues: queues[0], handSize: queues[1], queueLengthLimit: 50 } },
    lendablePercent,
  },
});

/** The mandatory FlowSchemas by name. */
export const FLOW_SCHEMAS: ReadonlyMap<string, FlowSchemaSpec> = new Map([
  ['exempt', flow('exempt', 1, undefined, everything(group('system:masters')))],
  [
    'probes',
    flow('exempt', 2, undefined, {
      subjects: [group('system:unauthenticated'), group('system:authenticated')],
      nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }],
    }),
  ],
  [
    'system-leader-election',
    flow('leader-election', 100, 'ByUser', {
      subjects: [user('system:kube-controller-manager'), user('system:kube-scheduler'), serviceAccounts('kube-system')],
      resourceRules: [resources(['get', 'create', 'update'], 'coordination.k8s.io', ['leases'])],
    }),
  ],
  [
    'system-node-high',
    flow('node-high', 400, 'ByUser', {
      subjects: [group('system:nodes')],
      resourceRules: [
        resources(['*'], '', ['nodes', 'nodes/status'], true),
        resources(['*'], 'coordination.k8s.io', ['leases']),
      ],
    }),
  ],
  ['system-nodes', flow('system', 500, 'ByUser', everything(group('system:nodes')))],
  [
    'kube-controller-manager',
    flow('workload-high', 800, 'ByNamespace', everything(user('system:kube-controller-manager'))),
  ],
  ['kube-scheduler', flow('workload-high', 800, 'ByNamespace', everything(user('system:kube-scheduler')))],
  [
    'kube-system-service-accounts',
    flow('workload-high', 900, 'ByNamespace', everything(serviceAccounts('kube-system'))),
  ],
  ['service-accounts', flow('workload-low', 9000, 'ByUser', everything(group('system:serviceaccounts')))],
  [
    'global-default',
    flow('global-default', 9900, 'ByUser', everything(group('system:unauthenticated'), group('system:authenticated'))),
  ],
  [
    'catch-all',
    flow('catch-all', 10000, 'ByUser', everything(group('system:unauthenticated'), group('system:authenticated'))),
  ],
]);

/** The mandatory priority levels by name. */
export const PRIORITY_LEVELS: ReadonlyMap<string, PriorityLevelConfigurationSpec> = new Map([
  ['catch-all', limited(5, 0)],
  ['exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } }],
  ['global-default', limited(20, 50, [128, 6])],
  ['leader-election', limited(10, 0, [16, 4])],
  ['node-high', limited(40, 25, [64, 6])],
  ['system', limited(30, 33, [64, 6])],
  ['workload-high', limited(40, 50, [128, 6])],
  ['workload-low', limited(100, 90, [128, 6])],
]);

/** These two cannot be deleted or changed; the others are suggestions. */
export const MANDATORY: readonly string[] = ['exempt', 'catch-all'];

export const mandatoryFlowSchema = (name: string): FlowSchemaSpec | undefined =>
  MANDATORY.includes(name) ? FLOW_SCHEMAS.get(name) : undefined;

export const mandatoryPriorityLevel = (name: string): PriorityLevelConfigurationSpec | undefined =>
  MANDATORY.includes(name) ? PRIORITY_LEVELS.get(name) : undefined;

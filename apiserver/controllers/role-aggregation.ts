import { selects, validateLabelSelector } from '../api/meta/label-selector.ts';
import { type ClusterRole, clusterRole } from '../api/rbac/cluster-role.ts';
import type { PolicyRule } from '../api/rbac/rbac-shapes.ts';
import { forEachBounded, isNotFound, unless } from '../controller-api/calls.ts';
import { defineController } from '../controller-api/record.ts';
import { together } from '../controller-api/watches.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';

/** Fills ClusterRoles that have an aggregationRule with the rules of the roles it selects. Source: KCM clusterroleaggregation. */
export const roleAggregation = defineController({
  name: 'role-aggregation',
  component: 'clusterrole-aggregation-controller',
  watches: [together(clusterRole)],
  // A new cluster gets dozens of roles at the same time, so aggregate them together.
  gatherMs: CONTROLLER_LIMITS.rolesTogetherMs,
  async reconcile(_key, tools) {
    const all = tools.list(clusterRole);
    const aggregated = all.filter(({ aggregationRule }) => aggregationRule !== undefined);
    await forEachBounded(aggregated, CONTROLLER_LIMITS.concurrency, async (role) => {
      const rules = aggregatedRules(role, all);
      if (sameRules(role.rules, rules)) return;
      const change = (draft: ClusterRole): void => {
        draft.rules = rules;
      };
      await unless(tools.update(clusterRole, role, change), isNotFound);
    });
  },
});

/** Returns the rules of every selected role, in the order of their names, each rule once. */
export function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): PolicyRule[] {
  const rules = new Map<string, PolicyRule>();
  const nameOf = ({ metadata }: ClusterRole): string => metadata.name ?? '';
  const others = new Set(all.filter((other) => nameOf(other) !== nameOf(role)));
  for (const selector of role.aggregationRule?.clusterRoleSelectors ?? []) {
    // A stored selector may be invalid. `NotIn` without values would collect every role, cluster-admin included.
    if (validateLabelSelector(selector, '').length > 0) continue;
    const selected = [...others].filter(({ metadata }) => selects(selector, metadata.labels));
    for (const other of selected) others.delete(other);
    for (const { rules: found } of selected.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)))
      for (const rule of found ?? []) rules.set(JSON.stringify(rule), rule);
  }
  return [...rules.values()];
}

const sameRules = (now: ClusterRole['rules'], wanted: readonly PolicyRule[]): boolean =>
  JSON.stringify(now ?? []) === JSON.stringify(wanted);

/** Finds NetworkPolicies that nothing enforces. */

import type { DaemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import { shell } from '../../../base/shell-word.ts';
import { listAll, type Read } from '../../../kube-client/list.ts';
import type { UnenforcedPolicies } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

/** Marks the DaemonSet of an enforcer that `ENFORCERS` lacks. */
const LABEL = 'addons.keelson/enforces-network-policies';
/** The names of the containers that enforce policies beside Flannel. */
const ENFORCERS = ['kube-router', 'kube-network-policies', 'calico-node', 'cilium-agent', 'antrea-agent'];

/**
 * Returns a finding if a policy exists, and Flannel runs on nodes without an enforcer. Another network plugin is not
 * judged. `addons` is the cluster's setting. Errors: those of `read`.
 */
export async function findUnenforcedPolicies(read: Read, addons: string): Promise<UnenforcedPolicies | undefined> {
  const policies = await read<{ readonly items?: readonly object[] }>(
    '/apis/networking.k8s.io/v1/networkpolicies?limit=1',
  );
  if (!policies?.items?.length) return undefined;
  const daemonSets = await listAll<DaemonSet>(read, '/apis/apps/v1/daemonsets');
  const flannel = daemonSets.find(({ metadata }) => metadata.name === 'kube-flannel-ds');
  if (flannel === undefined) return undefined;
  const nodesOf = ({ status }: DaemonSet): number => status.desiredNumberScheduled ?? 0;
  const enforcers = daemonSets.filter(isEnforcer);
  const works = (one: DaemonSet): boolean =>
    nodesOf(one) >= nodesOf(flannel) && ((one.status.numberReady ?? 0) > 0 || nodesOf(one) === 0);
  if (enforcers.some(works)) return undefined;
  const { namespace, name } = enforcers[0]?.metadata ?? {};
  return { addons: addons.split(',').filter(Boolean), enforcer: name && `${namespace}/${name}` };
}

const isEnforcer = ({ metadata, spec }: DaemonSet): boolean =>
  metadata.labels?.[LABEL] === 'true' ||
  (spec.template.spec.containers ?? []).some(
    ({ name, args }) => ENFORCERS.includes(name) && !args?.includes('--run-firewall=false'),
  );

/** Yields that problem. */
export function* diagnosePolicies(found: UnenforcedPolicies | undefined): Iterable<Problem> {
  if (found !== undefined)
    yield problemOf('policies-unenforced', 'NetworkPolicies exist, but are not enforced', remedyOf(found));
}

function remedyOf({ addons, enforcer }: UnenforcedPolicies): string {
  if (enforcer !== undefined) return `get the DaemonSet ${enforcer} running on all nodes`;
  if (addons.includes('kube-router'))
    return 'run kubectl delete --namespace kube-system configmap keelson-addon-kube-router, which installs the add-on again';
  const value = `addons=${[...addons.filter((name) => name !== 'none'), 'kube-router'].join()}`;
  return `review them, because they take effect at once, and run ${shell`sudo keelson config set ${value}`}; if another DaemonSet enforces them, give it the label ${LABEL}=true`;
}

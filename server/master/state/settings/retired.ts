/** Values that releases up to 0.7.0 accepted, and that the cluster's stored settings may therefore still have. */

import { releaseIn } from './release.ts';
import { textIn, type Values } from './values.ts';

/** Kubernetes 1.36 rejects these gates. They never had an effect. */
const IGNORED_GATE =
  /^\s*(?:kube:)?(?:CPUCFSQuotaPeriod|InOrderInformers|InTreePluginPortworxUnregister|RuntimeClassInImageCriAPI|UserNamespacesPodSecurityStandards)\s*=/;

/**
 * Returns stored values in the form that the flags accept. The record itself stays as it is, because the masters
 * compare it with each other's reports.
 */
export function withoutRetired(values: Values): Values {
  const itemsOf = (name: string): readonly string[] => textIn(values, name).split(',');
  const controllers = itemsOf('controllers').map((name) => name.replace(/namespace-furniture$/, 'namespace-defaults'));
  const gates = itemsOf('feature-gates').filter((pair) => releaseIn(values) !== '1.36' || !IGNORED_GATE.test(pair));
  return {
    ...values,
    ...('controllers' in values && { controllers: controllers.join() }),
    ...('feature-gates' in values && { 'feature-gates': gates.join() }),
  };
}

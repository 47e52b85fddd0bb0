import { hash } from 'node:crypto';
import { hasIssuerOf } from '../../pki/root-ca.ts';
import { type ConfigMap, configMap } from '../api/core/config-map.ts';
import { type Namespace, namespace as namespaceShape } from '../api/core/namespace.ts';
import { serviceAccount } from '../api/core/service-account.ts';
import { same } from '../api/meta/rules.ts';
import { forEachBounded, isAlreadyThere, isLeavingNamespace, isNotFound, unless } from '../controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../controller-api/record.ts';
import { each, type Key, relatedByName } from '../controller-api/watches.ts';
import type { ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';

const ACCOUNT_NAME = 'default';
const ROOT_CA_NAME = 'kube-root-ca.crt';
const DESCRIPTION = 'kubernetes.io/description';
const ROOT_CA_TEXT =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

/**
 * Creates the objects that clients expect in each namespace: the ServiceAccount `default` and, when a CA is given, the
 * ConfigMap kube-root-ca.crt. Source: KCM serviceaccount and root-ca-certificate-publisher controllers.
 */
export function namespaceDefaults(
  { onError }: Pick<ControllerServices, 'onError'>,
  {
    rootCaPem,
    isRootCaFallback = false,
  }: { readonly rootCaPem?: string | undefined; readonly isRootCaFallback?: boolean | undefined },
): ControllerRecord {
  let rivals = new Rivals(onError);
  return defineController({
    name: 'namespace-defaults',
    component: 'service-account-controller',
    watches: [
      each(namespaceShape),
      relatedByName(serviceAccount, namespaceOf(ACCOUNT_NAME)),
      ...(rootCaPem === undefined ? [] : [relatedByName(configMap, namespaceOf(ROOT_CA_NAME))]),
    ],
    begin() {
      rivals = new Rivals(onError);
    },
    async reconcile({ name }, tools) {
      const namespace = tools.get(namespaceShape, '', name);
      if (namespace === undefined || namespace.metadata.deletionTimestamp !== undefined) {
        rivals.forget(name);
        return;
      }
      const publish = async (): Promise<void> => {
        if (rootCaPem === undefined) return;
        const published = tools.get(configMap, name, ROOT_CA_NAME)?.data?.['ca.crt'] ?? '';
        if (isRootCaFallback && hasIssuerOf(published, rootCaPem)) return;
        await ensureRootCa(tools.as('root-ca-cert-publisher'), { namespace, rootCaPem, rivals });
      };
      // Admission may reject one of the two.
      await forEachBounded([() => ensureAccount(tools, namespace), publish], 1, (ensure) =>
        unless(ensure(), (error) => isNotFound(error) || isLeavingNamespace(error)),
      );
    },
  });
}

/** Wakes the namespace of an object with this name. */
const namespaceOf =
  (wanted: string) =>
  ({ namespace, name }: Key): readonly Key[] =>
    name === wanted ? [{ namespace: '', name: namespace }] : [];

async function ensureAccount(tools: Tools, namespace: Namespace): Promise<void> {
  const { name: home = '' } = namespace.metadata;
  if (tools.get(serviceAccount, home, ACCOUNT_NAME) !== undefined) return;
  const metadata = { name: ACCOUNT_NAME, namespace: home };
  await unless(tools.create(serviceAccount, { metadata }), isAlreadyThere);
}

async function ensureRootCa(
  tools: Tools,
  { namespace, rootCaPem, rivals }: { namespace: Namespace; rootCaPem: string; rivals: Rivals },
): Promise<void> {
  const { name: home = '' } = namespace.metadata;
  const data = { 'ca.crt': rootCaPem };
  const found = tools.get(configMap, home, ROOT_CA_NAME);
  if (found === undefined) {
    const annotations = { [DESCRIPTION]: ROOT_CA_TEXT };
    const metadata = { name: ROOT_CA_NAME, namespace: home, annotations };
    await unless(tools.create(configMap, { metadata, data }), isAlreadyThere);
    return;
  }
  const isCurrent = same(found.data, data) && Boolean(found.metadata.annotations?.[DESCRIPTION]);
  if (isCurrent || rivals.mayKeep(home, found, tools.clock.nowMs())) return;
  const repair = (draft: ConfigMap): void => {
    draft.data = data;
    draft.metadata.annotations = { ...draft.metadata.annotations, [DESCRIPTION]: ROOT_CA_TEXT };
  };
  await tools.update(configMap, found, repair);
}

/**
 * Counts how often another controller writes other data into the same object, as a kube-controller-manager with another
 * root CA does when it runs without a leader lease. After a few turns its data stays, because the two would otherwise
 * overwrite each other forever.
 */
class Rivals {
  readonly #onError: (what: string, error: unknown) => void;
  /** By namespace: the data that replaced ours, its last version, how often it did, and when. */
  readonly #found = new Map<
    string,
    { readonly digest: string; readonly version: string; readonly turns: number; readonly atMs: number }
  >();

  constructor(onError: (what: string, error: unknown) => void) {
    this.#onError = onError;
  }

  /** Reports whether the other controller's data should be kept. */
  mayKeep(namespace: string, { data, metadata: { resourceVersion: version = '' } }: ConfigMap, nowMs: number): boolean {
    const digest = hash('sha256', JSON.stringify(data ?? {}), 'base64');
    const last = this.#found.get(namespace);
    // A retry after a failed repair finds the same version, and is no further turn.
    if (last?.version === version) return last.turns > CONTROLLER_LIMITS.repairTurns;
    // Repeated restores of another cluster's backup also write the same data, but not in quick succession.
    const isResponse = last?.digest === digest && nowMs - last.atMs <= CONTROLLER_LIMITS.repairTurnMs;
    const turns = isResponse ? last.turns + 1 : 1;
    this.#found.set(namespace, { digest, version, turns, atMs: nowMs });
    const isRival = turns > CONTROLLER_LIMITS.repairTurns;
    if (turns === CONTROLLER_LIMITS.repairTurns + 1)
      this.#onError(
        `another controller writes ${ROOT_CA_NAME} in namespace ${namespace}: it is left as it is`,
        undefined,
      );
    return isRival;
  }

  forget(namespace: string): void {
    this.#found.delete(namespace);
  }
}

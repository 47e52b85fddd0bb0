import type { KubeObject } from '../../apiserver/scheme/json.ts';

/** The annotations and labels by which deployment tools are asked not to delete an object, with lowercase values. */
const POLICIES: Readonly<Record<string, readonly string[]>> = {
  'helm.sh/resource-policy': ['keep'],
  'argocd.argoproj.io/sync-options': ['prune=false', 'delete=false', 'prune=confirm', 'delete=confirm'],
  'kustomize.toolkit.fluxcd.io/prune': ['disabled'],
  'kapp.k14s.io/delete-strategy': ['orphan'],
  'cli-utils.sigs.k8s.io/on-remove': ['keep'],
  'client.lifecycle.config.k8s.io/deletion': ['detach'],
};

/** Returns the name of the annotation or label with which an object asks to be kept. */
export function keepPolicyOf({ metadata }: KubeObject): string | undefined {
  const wordsOf = (name: string): readonly string[] =>
    [metadata?.annotations?.[name], metadata?.labels?.[name]].flatMap((text) => text?.toLowerCase().split(',') ?? []);
  return Object.entries(POLICIES).find(([name, values]) =>
    wordsOf(name).some((word) => values.includes(word.trim())),
  )?.[0];
}

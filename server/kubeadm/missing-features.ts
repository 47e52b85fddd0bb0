import { type MissingUse, missingUsesOf } from '../../apiserver/api/gates/missing.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { objectPath } from '../../apiserver/store/keys.ts';
import type { Findings } from './findings.ts';
import type { Component } from './manifests.ts';

/** Counts the stored objects that rely on a feature which the cluster would lose. */
export class MissingFeatureUsers {
  readonly #kept: readonly Component[];
  readonly #users = new Map<MissingUse, { readonly first: string; count: number }>();

  /** `kept`: the components that keep running, and so keep their features. */
  constructor(kept: readonly Component[]) {
    this.#kept = kept;
  }

  /** Counts an object. `read` is called only for the few kinds that can use such a feature. */
  add(kind: ResourceDefinition, read: () => KubeObject): void {
    for (const use of missingUsesOf(kind)) {
      if (this.#kept.includes(use.controller === 'scheduler' ? 'kube-scheduler' : 'kube-controller-manager')) continue;
      const object = read();
      if (!use.isUsedBy(object)) continue;
      const { namespace = '', name = '' } = object.metadata ?? {};
      const users = this.#users.get(use) ?? { first: `${kind.plural}/${objectPath(namespace, name)}`, count: 0 };
      users.count++;
      this.#users.set(use, users);
    }
  }

  /** Records one finding for each feature. */
  writeTo(findings: Findings): void {
    for (const [{ name, text }, { first, count }] of this.#users)
      findings.differ(`feature/${name}`, `${first}${count > 1 ? ` and ${count - 1} more` : ''}: ${text}`);
  }
}

import { fieldSet, overlaps } from '../../apiserver/apply/field-set.ts';
import { storedManagers } from '../../apiserver/apply/managers.ts';
import { isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import { at, type KubeObject, textAt } from '../../apiserver/scheme/json.ts';
import type { Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Point } from '../span.ts';

/** The field that autoscalers write. */
export const REPLICAS = fieldSet(['f:spec', 'f:replicas']);

/**
 * The autoscaler that may have changed some replicas. `old` and `new`: it stays, and did or did not exist at the revert's
 * point. `deleted`: the revert deletes it. `gone`: there is none.
 */
export type Scaler = 'old' | 'new' | 'deleted' | 'gone';

/**
 * Finds the autoscalers behind changes of replicas. As in Kubernetes, a write to `scale` records no manager unless the
 * field has one, and the manifest of an autoscaled workload usually omits it.
 */
export class Autoscalers {
  /** The keys of those that the revert deletes. They are planned before their targets. */
  readonly deleted = new Set<string>();
  readonly #query: PastQuery;
  readonly #since: Point;
  /** For each namespace, the autoscalers by their targets' `GROUP/KIND/NAME`; undefined if they may not be listed. */
  readonly #targets = new Map<string, ReadonlyMap<string, Located> | undefined>();

  constructor(query: PastQuery, since: Point) {
    this.#query = query;
    this.#since = since;
  }

  /** Returns undefined if no autoscaler can have made a change. Scaling to or from zero is how users pause one. */
  async scalerOf(
    { definition, namespace, name }: Located,
    before: KubeObject,
    after: KubeObject,
  ): Promise<Scaler | undefined> {
    const [from, to] = [before, after].map((one) => at(one, 'spec', 'replicas'));
    if (!from || !to || from === to || namespace === '') return undefined;
    const [manager] = [after, before].flatMap(storedManagers).filter(({ fields }) => overlaps(fields, REPLICAS));
    if (manager !== undefined && manager.manager !== 'kube-controller-manager') return undefined;
    if (!this.#targets.has(namespace)) this.#targets.set(namespace, await this.#read(namespace));
    const targets = this.#targets.get(namespace);
    const scaler = targets?.get(`${definition.group}/${definition.kind}/${name}`);
    if (scaler === undefined) return targets === undefined ? manager && 'old' : 'gone';
    if (this.deleted.has(scaler.key)) return 'deleted';
    return (await this.#query.objects.at(this.#since, scaler)) === undefined ? 'new' : 'old';
  }

  async #read(namespace: string): Promise<ReadonlyMap<string, Located> | undefined> {
    const { objects, access, past } = this.#query;
    const resource = objects.resource({ group: 'autoscaling', resource: 'horizontalpodautoscalers' });
    // --runtime-config can turn the group off.
    const definition = await unless(resource, isNotFound);
    if (!definition || !(await access.allows('list', { definition, namespace, name: '' }))) return undefined;
    const targets = new Map<string, Located>();
    for await (const [place, value] of objects.list(definition, namespace, past.now)) {
      const object = await objects.shown(definition, value);
      const part = (field: string): string => textAt(object, 'spec', 'scaleTargetRef', field);
      const id = `${part('apiVersion').split('/').at(-2) ?? ''}/${part('kind')}/${part('name')}`;
      if (!targets.has(id) || !this.deleted.has(place.key)) targets.set(id, place);
    }
    return targets;
  }
}

import type { StatefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { isKind } from '../objects.ts';
import { accountOf } from '../undelete/item.ts';
import { isRoutine } from '../undelete/routine.ts';
import { isReadable, type Kind, type Known, type Model, type Removal, versionsOf } from './model.ts';
import { claimsHeldBy, claimsOfMembers, volumesOfClaim } from './volumes.ts';

/** Returns the objects that controllers delete directly because one is deleted. Errors: ApiError. */
export async function afterDeletion(model: Model, known: Known): Promise<readonly Removal[]> {
  const { builtIn, kind } = known.definition;
  const rule = builtIn && isReadable(known) ? RULES[kind as Kind] : undefined;
  const removals = [...((await rule?.(model, known as never)) ?? [])];
  for (const target of await model.dependentsOf(known)) if (await model.lacksOwners(target)) removals.push({ target });
  return removals;
}

const removalsOf = (targets: readonly Known[]): readonly Removal[] => targets.map((target) => ({ target }));

const RULES: Partial<Record<Kind, (model: Model, known: never) => Promise<readonly Removal[]>>> = {
  PersistentVolumeClaim: volumesOfClaim,
  Pod: claimsHeldBy,
  async Namespace(model, { name }: Known) {
    const lists = [];
    for (const one of await model.resources()) if (one.scope === 'Namespaced') lists.push(await model.list(one, name));
    return removalsOf(lists.flat());
  },
  async CustomResourceDefinition(model, { name }: Known) {
    const definition = (await model.resources()).find((one) => !one.builtIn && `${one.plural}.${one.group}` === name);
    if (definition === undefined) return [];
    const isOfGroup = (one: Known): boolean =>
      one.name.slice(one.name.indexOf('.') + 1) === definition.group && isRoutine(one, one.object);
    const services = (await model.all('APIService', '')).filter(isOfGroup);
    return [
      ...removalsOf(await model.list(definition, '')),
      ...services.map((target): Removal => ({ target, nature: 'turnover', isUncertain: true })),
    ];
  },
  async Node(model, { name }: Known) {
    return removalsOf((await model.all<Pod>('Pod', '')).filter(({ object }) => object.spec.nodeName === name));
  },
  async Service(model, { namespace, name }: Known) {
    const target = await model.find({ kind: 'Endpoints', name }, namespace);
    return target ? [{ target }] : [];
  },
  async ServiceAccount(model, { namespace, name }: Known) {
    return removalsOf(
      (await model.all('Secret', namespace)).filter((one) => accountOf(one, one.object)?.name === name),
    );
  },
  // The controller may not have given the claims their owner yet.
  async StatefulSet(model, set: Known<StatefulSet>) {
    if (!versionsOf(set).some(({ spec }) => spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete'))
      return [];
    const pods = (await model.dependentsOf(set)).filter((one) => isKind(one, 'Pod'));
    return removalsOf(await claimsOfMembers(model, set.object, pods));
  },
};

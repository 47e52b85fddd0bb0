import type { CustomResourceDefinition, CustomResourceDefinitionNames } from '../api/apiextensions/crd-schema.ts';
import { isAmong } from '../scheme/lists.ts';
import { type Condition, conditionOf, isTrue, setCondition } from './conditions.ts';
import { caBundleProblem } from './conversion-rules.ts';

/** The names of a custom resource; those that are not set are empty. */
interface Names {
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly kind: string;
  readonly listKind: string;
  readonly categories: readonly string[];
}

const complete = (names: CustomResourceDefinitionNames): Names => ({
  plural: names.plural,
  singular: names.singular ?? '',
  shortNames: names.shortNames ?? [],
  kind: names.kind,
  listKind: names.listKind ?? '',
  categories: names.categories ?? [],
});

/** Returns the names that a CRD got. */
export const acceptedNames = ({ status }: CustomResourceDefinition): Names => complete(status.acceptedNames);

/**
 * Sets the accepted names of a CRD in place: the names in its spec that no other CRD of the group has. Sets
 * NamesAccepted and Established; a CRD once established stays so. `others`: the other CRDs of the group. Reports
 * whether anything changed. Source: apiextensions naming controller.
 */
export function settleNames(
  crd: CustomResourceDefinition,
  others: readonly CustomResourceDefinition[],
  now: string,
): boolean {
  const held = others.map(acceptedNames);
  const resources = new Set(held.flatMap((names) => [names.plural, names.singular, ...names.shortNames]));
  const kinds = new Set(held.flatMap((names) => [names.kind, names.listKind]));
  const wanted = complete(crd.spec.names);
  const had = acceptedNames(crd);
  let conflict: { readonly reason: string; readonly message: string } | undefined;
  const settle = (want: string, has: string, used: ReadonlySet<string>, reason: string): string => {
    if (want === has || !used.has(want)) return want;
    conflict = { reason, message: `${JSON.stringify(want)} is already in use` };
    return has;
  };
  const plural = settle(wanted.plural, had.plural, resources, 'PluralConflict');
  const singular = settle(wanted.singular, had.singular, resources, 'SingularConflict');
  const taken = wanted.shortNames.filter((name) => !isAmong(had.shortNames, name) && resources.has(name));
  if (taken.length > 0)
    conflict = {
      reason: 'ShortNamesConflict',
      message: joined(taken.map((name) => `${JSON.stringify(name)} is already in use`)),
    };
  const shortNames = taken.length > 0 ? had.shortNames : wanted.shortNames;
  const kind = settle(wanted.kind, had.kind, kinds, 'KindConflict');
  const listKind = settle(wanted.listKind, had.listKind, kinds, 'ListKindConflict');
  const next: Names = { plural, singular, shortNames, kind, listKind, categories: wanted.categories };
  const changed = JSON.stringify(next) !== JSON.stringify(had);
  if (changed) crd.status.acceptedNames = withoutEmpty(next);
  return setConditions(crd, conflict, now) || changed;
}

const joined = (texts: readonly string[]): string => (texts.length === 1 ? (texts[0] ?? '') : `[${texts.join(', ')}]`);

function setConditions(
  crd: CustomResourceDefinition,
  conflict: { readonly reason: string; readonly message: string } | undefined,
  now: string,
): boolean {
  const accepted: Condition =
    conflict === undefined
      ? { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' }
      : { type: 'NamesAccepted', status: 'False', ...conflict };
  const changed = setCondition(crd, accepted, now);
  if (isTrue(crd, 'Established')) return changed;
  if (conflict !== undefined && conditionOf(crd, 'Established') !== undefined) return changed;
  return setCondition(crd, { type: 'Established', ...establishment(crd, accepted) }, now) || changed;
}

/** Source: apiextensions establishing controller. */
function establishment({ spec }: CustomResourceDefinition, accepted: Condition): Omit<Condition, 'type'> {
  if (accepted.status !== 'True')
    return { status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  if (caBundleProblem(spec.conversion) !== undefined)
    return { status: 'False', reason: 'InvalidCABundle', message: 'The conversion webhook CABundle is invalid' };
  return { status: 'True', reason: 'InitialNamesAccepted', message: 'the initial names have been accepted' };
}

function withoutEmpty(names: Names): CustomResourceDefinitionNames {
  return {
    plural: names.plural,
    ...(names.singular === '' ? {} : { singular: names.singular }),
    ...(names.shortNames.length === 0 ? {} : { shortNames: [...names.shortNames] }),
    kind: names.kind,
    ...(names.listKind === '' ? {} : { listKind: names.listKind }),
    ...(names.categories.length === 0 ? {} : { categories: [...names.categories] }),
  };
}

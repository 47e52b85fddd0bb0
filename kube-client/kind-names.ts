/** The names of a resource. */
export interface KindNames {
  readonly group: string;
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly shortNames: readonly string[];
}

/**
 * Finds a resource as kubectl does: by its plural, singular, kind or short name in any case, optionally followed by
 * `.GROUP` or `.VERSION.GROUP`. The first match wins, and a full name wins over a short one.
 */
export function findKind<T extends KindNames>(kinds: readonly T[], text: string): T | undefined {
  const { name, groups } = parseKind(text);
  const candidates = kinds.filter(({ group }) => groups.length === 0 || groups.includes(group));
  return (
    candidates.find(({ plural, singular, kind }) => [plural, singular, kind.toLowerCase()].includes(name)) ??
    candidates.find(({ shortNames }) => shortNames.includes(name))
  );
}

/** Returns the name before the first dot, and the groups that the rest may mean. */
export function parseKind(text: string): { readonly name: string; readonly groups: readonly string[] } {
  const [name = '', ...rest] = text.toLowerCase().split('.');
  const hasVersion = /^v\d+(?:(?:alpha|beta)\d+)?$/.test(rest[0] ?? '');
  return { name, groups: rest.length === 0 ? [] : [rest.join('.'), ...(hasVersion ? [rest.slice(1).join('.')] : [])] };
}

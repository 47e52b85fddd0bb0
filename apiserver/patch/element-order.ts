import type { Json } from '../scheme/json.ts';

/** Returns the merge key of an item, or the item itself in a list of scalars. */
export type Identity = (item: Json) => Json;

/**
 * Orders a merged list: the items that `wanted` names come in that order; those that only the server has keep their
 * order and their place relative to the named ones. Source: strategicpatch normalizeElementOrder and mergeSortedSlice.
 */
export function orderElements(
  merged: readonly Json[],
  identity: Identity,
  { wanted, server }: { readonly wanted: readonly Json[]; readonly server: readonly Json[] },
): Json[] {
  const wantedPlaces = placesOf(wanted, identity);
  const serverPlaces = placesOf(server, identity);
  const inWanted = (item: Json): number => wantedPlaces.get(identity(item)) ?? -1;
  const onServer = (item: Json): number => serverPlaces.get(identity(item)) ?? -1;
  const named = merged.filter((item) => inWanted(item) >= 0).sort((a, b) => inWanted(a) - inWanted(b));
  const serverOnly = merged.filter((item) => inWanted(item) < 0).sort((a, b) => onServer(a) - onServer(b));
  const result: Json[] = [];
  let i = 0;
  for (const item of named) {
    for (; i < serverOnly.length; i++) {
      const place = onServer(serverOnly[i] as Json);
      if (place < 0 || place >= onServer(item)) break;
      result.push(serverOnly[i] as Json);
    }
    result.push(item);
  }
  return result.concat(serverOnly.slice(i));
}

/** Returns the index of the first item with each identity. */
export function placesOf(items: readonly Json[], identity: Identity): Map<Json, number> {
  const places = new Map<Json, number>();
  for (const [i, item] of items.entries()) if (!places.has(identity(item))) places.set(identity(item), i);
  return places;
}

import type { CachedPlace, Reader } from '../dependency.ts';
import { sameJson } from '../patch/json-patch.ts';
import type { Json, KubeObject } from '../scheme/json.ts';
import type { ResourceCache } from './types.ts';

/** Records that a request has read `objects` at `revision`. */
export function dependOn<T>(
  { dependencies, factsOf, isContainer = false }: Reader<T>,
  { resource, cache, namespace, name }: CachedPlace<ResourceCache>,
  objects: readonly KubeObject[],
  revision = cache.revision,
): void {
  if (dependencies === undefined) return;
  let checked = revision;
  const holds = (): boolean => {
    if (cache.closed.aborted) return false;
    if (cache.revision <= checked) return true;
    const cached = name === '' ? cache.listReadable(namespace) : [cache.get(namespace, name)];
    const now = cached.filter((one) => one !== undefined).map((one) => one.object());
    const facts = (all: readonly KubeObject[]): Json =>
      all.map((one) => (factsOf === undefined ? withoutStatus(one) : factsOf(one as T))).filter(Boolean) as Json;
    const isSame = now.length === objects.length && now.every((one, i) => one === objects[i]);
    if (!isSame && !sameJson(facts(now), facts(objects))) return false;
    checked = cache.revision;
    return true;
  };
  dependencies.add({ resource, cache, namespace, name, revision, isContainer, holds });
}

/** Records that a request depends on all of a cached object, or on its absence. */
export function dependOnVersion({ dependencies }: Reader, place: CachedPlace<ResourceCache>): void {
  const { cache, namespace, name } = place;
  const version = cache.get(namespace, name)?.resourceVersion;
  const holds = (): boolean => !cache.closed.aborted && cache.get(namespace, name)?.resourceVersion === version;
  dependencies?.add({ ...place, revision: cache.revision, isContainer: false, holds });
}

/** Returns the parts of an object that an update of its status leaves as they are. */
export function withoutStatus({ status: _status, metadata = {}, ...rest }: KubeObject): Json {
  const { resourceVersion: _version, managedFields: _managers, ...kept } = metadata;
  return { ...rest, metadata: kept } as Json;
}

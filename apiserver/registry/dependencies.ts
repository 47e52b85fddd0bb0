import type { Compare } from '../../proto/gen/etcd.ts';
import { Dependencies, type Dependency } from '../dependency.ts';
import { ApiError } from '../errors.ts';
import { groupBy } from '../scheme/lists.ts';
import { isAt, isNotAfter } from '../store/compares.ts';
import { objectKey } from '../store/keys.ts';
import type { ObjectStore, StoreCall } from '../store/object-store.ts';
import { serverTimeout } from '../store/store-failure.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { markerOf } from './markers.ts';

/** Finds the store of a resource. */
export interface Stores {
  storeOf(resource: { readonly group: string; readonly plural: string }): ObjectStore;
}

/** The error of a write whose dependency has changed. Nothing was stored, and `repeatIfOutdated` repeats the request. */
export function outdated({ resource, name }: Pick<Dependency, 'resource' | 'name'>): ApiError {
  const what = name === '' ? resource.plural : `${resource.plural} ${JSON.stringify(name)}`;
  return new ApiError(409, 'Conflict', `${what} changed during the request; please try again`).tagged('outdated');
}

export const isOutdated = (error: unknown): boolean => error instanceof ApiError && error.tag === 'outdated';

/** Errors: `outdated` if a cache shows that a dependency has changed. */
export function checkCached(dependencies: readonly Dependency[]): void {
  for (const dependency of dependencies) if (!dependency.holds()) throw outdated(dependency);
}

/** Errors: `outdated` if the CRD of a definition has changed. */
export function checkDefinition({ source }: { readonly source?: Dependency }): void {
  if (source?.holds() === false) throw outdated(source);
}

/**
 * Returns the dependencies that are verified after a number of failures. Each failure was followed by `catchUp`, so the
 * others are at least as new as the request. Otherwise, a program that keeps changing a policy would stop all writes.
 */
export function verifiedAfter(failures: number, { all, repeats }: Dependencies): readonly Dependency[] {
  return repeats + failures < REGISTRY_LIMITS.verifiedAttempts ? all : all.filter(({ isContainer }) => isContainer);
}

/**
 * Returns the conditions under which a store has no change of the dependencies that their caches lack. With
 * `isFirst`, a container that is cheap to compare is compared itself, which also shows the changes by a server that
 * sets no markers, such as kube-apiserver.
 */
export function comparesOf(prefix: string, dependencies: readonly Dependency[], isFirst = false): Compare[] {
  const compares: Compare[] = [];
  const markers = new Map<string, number>();
  for (const dependency of dependencies) {
    const { resource, cache, namespace, name } = dependency;
    const revision = Math.max(dependency.revision, cache.revision);
    const marker = isFirst && resource.plural === 'namespaces' ? undefined : markerOf(prefix, dependency);
    if (marker !== undefined) markers.set(marker, Math.min(revision, markers.get(marker) ?? revision));
    else if (compares.length < REGISTRY_LIMITS.comparedObjects) {
      const version = revision > cache.revision ? revision : (cache.get(namespace, name)?.resourceVersion ?? 0);
      const key = objectKey(prefix, resource, namespace, name);
      if (!compares.some((known) => known.key === key)) compares.push(isAt(key, version));
    }
  }
  for (const [marker, revision] of markers) compares.push(isNotAfter(marker, revision));
  return compares;
}

/** Waits until the caches of the dependencies have everything that is stored. Errors: ApiError. */
export async function catchUp(dependencies: readonly Dependency[]): Promise<void> {
  const caches = new Set(dependencies.map(({ cache }) => cache));
  await Promise.all(
    [...caches].map((cache) =>
      cache.waitFresh().catch((error: unknown) => (cache.closed.aborted ? undefined : Promise.reject(error))),
    ),
  );
}

/** Verifies dependencies without a write. Errors: `outdated`, and ApiError if a store does not respond. */
export async function verify(stores: Stores, dependencies: readonly Dependency[], call: StoreCall): Promise<void> {
  checkCached(dependencies);
  for (const [store, own] of groupBy(dependencies, ({ resource }) => stores.storeOf(resource))) {
    if ((await store.check(comparesOf(store.prefix, own), call)).holds) continue;
    await catchUp(own);
    checkCached(own);
  }
}

export type RepeatedRequest = Pick<StoreCall, 'resource' | 'signal'> & { readonly verb: string };

/**
 * Runs a request until nothing that it has read has changed. That also applies to a rejection, which a server that
 * lags could base on a policy or schema that no longer exists. Errors: those of `attempt`; ApiError ServerTimeout.
 */
export async function repeatIfOutdated<T>(
  stores: Stores,
  request: RepeatedRequest,
  attempt: (dependencies: Dependencies) => Promise<T>,
): Promise<T> {
  for (let repeats = 0; ; repeats++) {
    const dependencies = new Dependencies(repeats);
    try {
      return await attempt(dependencies);
    } catch (error) {
      if (!isOutdated(error) && !hasLostContainer(error, dependencies)) {
        if (dependencies.hasWritten || !isRejection(error) || request.signal?.aborted) throw error;
        const verified = verify(stores, verifiedAfter(0, dependencies), { ...request, isBrief: true });
        if (!(await verified.then(() => false, isOutdated))) throw error;
      }
    }
    if (repeats === REGISTRY_LIMITS.updateAttempts || request.signal?.aborted) throw serverTimeout(request);
    await catchUp(dependencies.all);
  }
}

/** A change of a CRD also closes its watch cache, which fails the reads that wait for it. */
const hasLostContainer = (error: unknown, { all, hasWritten }: Dependencies): boolean =>
  error instanceof ApiError && !hasWritten && all.some((one) => one.isContainer && !one.holds());

/** These errors concern the object itself or the server's load. A webhook that cannot be called causes a 500. */
const isRejection = (error: unknown): boolean =>
  error instanceof ApiError &&
  error.code <= 500 &&
  error.reason !== 'ServerTimeout' &&
  ![404, 409, 410, 413, 429].includes(error.code);

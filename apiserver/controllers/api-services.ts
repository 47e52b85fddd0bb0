import { type APIService, type APIServiceSpec, apiService } from '../api/apiregistration/api-service.ts';
import { AUTOMANAGED, builtInPriority, CUSTOM_PRIORITY } from '../api/apiregistration/priorities.ts';
import { same } from '../api/meta/rules.ts';
import { forEachBounded, isAlreadyThere, isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import { type ControllerRecord, defineController, type New } from '../controller-api/record.ts';
import { ALL, type Watch } from '../controller-api/watches.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import type { Catalog } from '../registry/catalog.ts';

/**
 * Keeps a local APIService for every group and version that is served. APIServices that others created, or whose label
 * was removed, are left alone. Source: kube-aggregator pkg/controllers/autoregister.
 */
export const apiServiceRegistration = (catalog: Catalog): ControllerRecord =>
  defineController({
    name: 'api-service-registration',
    watches: [servedVersions(catalog)],
    async reconcile(_key, tools) {
      await tools.fresh(apiService);
      const wanted = wantedServices(catalog);
      const work: (() => Promise<unknown>)[] = [];
      for (const [name, object] of wanted) {
        const current = tools.get(apiService, '', name);
        if (current === undefined) work.push(() => unless(tools.create(apiService, object), isAlreadyThere));
        else if (managed(current) !== '' && !same(current.spec, object.spec)) {
          const change = (draft: APIService): void => {
            draft.spec = object.spec;
          };
          work.push(() => unless(tools.update(apiService, current, change), isGoneOrChanged));
        }
      }
      for (const service of tools.list(apiService))
        if (!wanted.has(service.metadata.name ?? '') && managed(service) === 'true')
          work.push(() => tools.remove(apiService, service));
      await forEachBounded(work, CONTROLLER_LIMITS.bootstrapConcurrency, (one) => one());
    },
  });

/** Returns the served versions, if the server serves APIServices. */
const servedVersions =
  (catalog: Catalog): Watch =>
  (caches) => {
    const cache = caches.of(apiService)?.cache;
    if (cache === undefined) return undefined;
    return {
      ready: () => cache.ready(),
      start: (add) => {
        const stop = catalog.onChange(() => add(ALL));
        add(ALL);
        return stop;
      },
    };
  };

const isGoneOrChanged = (error: unknown): boolean => isNotFound(error) || isConflict(error);

/** Returns the label's value: `onstart` for the server's own APIs, `true` for a CRD's, '' if it is not managed here. */
const managed = ({ metadata }: APIService): string => metadata.labels?.[AUTOMANAGED] ?? '';

type NewService = New<APIService> & { readonly spec: APIServiceSpec };

function wantedServices(catalog: Catalog): ReadonlyMap<string, NewService> {
  const wanted = new Map<string, NewService>();
  for (const { group, version, builtIn: own, compute } of catalog.all()) {
    // The simulated metrics stand in for metrics-server, whose chart Helm installs only if its APIService does not exist.
    if (!own && compute !== undefined) continue;
    const priority = own ? builtInPriority(group, version) : CUSTOM_PRIORITY;
    const name = `${version}.${group}`;
    if (priority === undefined || wanted.has(name)) continue;
    const spec: APIServiceSpec = {
      ...(group === '' ? {} : { group }),
      version,
      groupPriorityMinimum: priority.group,
      versionPriority: priority.version,
    };
    const labels = { [AUTOMANAGED]: own ? 'onstart' : 'true' };
    wanted.set(name, { metadata: { name, labels }, spec });
  }
  return wanted;
}

import { AGGREGATION_LIMITS } from '../aggregation/limits.ts';
import { isRemote, SIMULATED_REASON } from '../aggregation/remote-apis.ts';
import type { RemoteClient } from '../aggregation/remote-client.ts';
import { type APIService, type APIServiceCondition, apiService } from '../api/apiregistration/api-service.ts';
import type { ClusterObjects } from '../api/cluster-objects.ts';
import { type Service, service as serviceShape } from '../api/core/service.ts';
import { type EndpointSlice, endpointSlice } from '../api/discovery/endpoint-slice.ts';
import { LOCAL_PORT, simulatedServiceText } from '../api/simulation.ts';
import { isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import type { Informers } from '../controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../controller-api/record.ts';
import { each, ifServed, type Key, keyOf, relatedByName } from '../controller-api/watches.ts';
import { timestamp } from '../registry/object-meta.ts';

const SERVICE_LABEL = 'kubernetes.io/service-name';

/**
 * Reports in each APIService's Available condition whether the server behind its Service responds. Requests are
 * forwarded only while it does. Source: kube-aggregator pkg/controllers/status/remote.
 */
export const apiAvailability = ({
  client,
  objects,
}: {
  readonly client: RemoteClient;
  readonly objects: ClusterObjects;
}): ControllerRecord =>
  defineController({
    name: 'api-availability',
    watches: [
      each(apiService),
      ifServed(relatedByName(serviceShape, ({ namespace, name }, caches) => behind(caches, { namespace, name }))),
      ifServed(
        relatedByName(endpointSlice, ({ namespace, labels }, caches) =>
          behind(caches, { namespace, name: labels[SERVICE_LABEL] ?? '' }),
        ),
      ),
    ],
    async reconcile({ name }, tools) {
      const api = tools.get(apiService, '', name);
      if (api === undefined || !isRemote(api)) return;
      const { service = {} } = api.spec;
      const found: Found = (await objects.simulation?.hasService(service, objects))
        ? { status: 'True', reason: SIMULATED_REASON, message: simulatedServiceText(service) }
        : await availabilityOf(api, client, objects);
      const change = ({ status }: APIService): void => {
        status.conditions = withCondition(status.conditions ?? [], found, tools.clock.wallMs());
      };
      if (!isReported(api, found))
        await unless(tools.update(apiService, api, change, { subresource: 'status' }), isGoneOrChanged);
      tools.again(found.reason === 'FailedDiscoveryCheck' ? backoffMs(api, tools) : AGGREGATION_LIMITS.recheckMs);
    },
  });

/** Returns a delay that grows with the outage: a short one must not block discovery and namespace deletion for long. */
function backoffMs(api: APIService, { ageMs }: Tools): number {
  const since = api.status.conditions?.find(
    (one) => one.type === 'Available' && one.status === 'False',
  )?.lastTransitionTime;
  const outageMs = since ? ageMs(api, since) : 0;
  return Math.min(Math.max(outageMs, AGGREGATION_LIMITS.firstRecheckMs), AGGREGATION_LIMITS.recheckMs);
}

/** Returns the APIServices whose server is behind this Service. */
const behind = (caches: Informers, { namespace, name }: Key): readonly Key[] =>
  (caches.of(apiService)?.list() ?? [])
    .filter((api) => isRemote(api) && api.spec.service?.namespace === namespace && api.spec.service.name === name)
    .map(keyOf);

const isGoneOrChanged = (error: unknown): boolean => isNotFound(error) || isConflict(error);

type Found = Pick<APIServiceCondition, 'status' | 'reason' | 'message'>;

async function availabilityOf(api: APIService, client: RemoteClient, objects: ClusterObjects): Promise<Found> {
  const { namespace = '', name = '', port = 443 } = api.spec.service ?? {};
  const what = `service/${name} in ${JSON.stringify(namespace)}`;
  const service = await objects.find<Service>('services', namespace, name);
  if (service === undefined) return isNot('ServiceNotFound', `${what} is not present`);
  const isLocal =
    Boolean(service.metadata.annotations?.[LOCAL_PORT]) && (await objects.simulation?.hasAllNodes(objects));
  if ((service.spec.type ?? 'ClusterIP') === 'ClusterIP' && !isLocal) {
    const found = (service.spec.ports ?? []).find((one) => one.port === port);
    if (found === undefined) return isNot('ServicePortError', `${what} is not listening on port ${port}`);
    const slices = (await objects.list<EndpointSlice>('endpointslices.discovery.k8s.io', namespace)).filter(
      ({ metadata }) => metadata.labels?.[SERVICE_LABEL] === name,
    );
    if (slices.length === 0) return isNot('EndpointsNotFound', `cannot find endpointslices for ${what}`);
    const portName = found.name ?? '';
    if (!slices.some((slice) => isReady(slice, portName))) {
      const why = `endpointslices for ${what} have no addresses with port name ${JSON.stringify(portName)}`;
      return isNot('MissingEndpoints', why);
    }
  }
  const problem = await problemOf(api, client);
  if (problem !== undefined) return isNot('FailedDiscoveryCheck', problem);
  return { status: 'True', reason: 'Passed', message: 'all checks passed' };
}

const isNot = (reason: string, message: string): Found => ({ status: 'False', reason, message });

const isReady = ({ endpoints, ports }: EndpointSlice, portName: string): boolean =>
  (endpoints ?? []).some(({ conditions }) => conditions?.ready !== false) &&
  (ports ?? []).some(({ name, port }) => (name ?? '') === portName && port !== undefined);

/** Returns the reason why the server is unavailable, or undefined if it responds. */
async function problemOf(api: APIService, client: RemoteClient): Promise<string | undefined> {
  const path = `/apis/${api.spec.group}/${api.spec.version}`;
  try {
    // Only the status matters, so the request names no media type that the server could reject.
    const { status, url } = await client.document(api, path, { accept: '' });
    if (status >= 200 && status < 300) return undefined;
    return `failing or missing response from ${url}: bad status from ${url}: ${status}`;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const url = 'url' in error ? String(error.url) : path;
    return `failing or missing response from ${url}: Get ${JSON.stringify(url)}: ${error.message}`;
  }
}

const isReported = ({ status }: APIService, found: Found): boolean =>
  status.conditions?.some(
    ({ type, status: before, reason, message }) =>
      type === 'Available' && before === found.status && reason === found.reason && message === found.message,
  ) === true;

function withCondition(conditions: readonly APIServiceCondition[], found: Found, nowMs: number): APIServiceCondition[] {
  const before = conditions.find(({ type }) => type === 'Available');
  const lastTransitionTime = before?.status === found.status ? before.lastTransitionTime : timestamp(nowMs);
  const now: APIServiceCondition = { type: 'Available', ...found, lastTransitionTime };
  return [...conditions.filter(({ type }) => type !== 'Available'), now];
}

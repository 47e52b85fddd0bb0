/** Finds the webhooks and aggregated APIs that make users' requests fail. */

import { authorityOf, endpointOf, UnknownEndpoint } from '../../../apiserver/admission/extensions/service-endpoint.ts';
import type { ValidatingWebhookConfiguration } from '../../../apiserver/api/admissionregistration/validating-webhook-configuration.ts';
import type { WebhookClientConfig } from '../../../apiserver/api/admissionregistration/webhook-client-config.ts';
import type { APIService } from '../../../apiserver/api/apiregistration/api-service.ts';
import type { ClusterObjects, ServiceName } from '../../../apiserver/api/cluster-objects.ts';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { shell } from '../../../base/shell-word.ts';
import type { Trust } from '../../../kube-client/access.ts';
import type { NoResponse } from '../../../kube-client/connections.ts';
import { listAll, listAs, type Read } from '../../../kube-client/list.ts';
import { proxyFor } from '../../../net/proxy.ts';
import type { Host } from '../../host/host.ts';
import { abridge, listNames } from '../../nodes/text.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { BlockingWebhook, Observation, UnavailableApi } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

/** The errors that an API server would get too. Others may only mean that the webhook wants its client certificate. */
const FATAL = /^E(?:CONNREFUSED|TIMEDOUT|HOSTUNREACH|NETUNREACH|NOTFOUND|AI_AGAIN)$|^(?:ERR_TLS_)?CERT_/;
const UNTRUSTED = /SELF_SIGNED|^UNABLE_TO_/;

interface Context {
  readonly read: Read;
  readonly host: Pick<Host, 'send' | 'environment'>;
  readonly timeoutMs: number;
  /** If so, no server runs behind a Service, and the API server skips its webhooks. */
  readonly isSimulated: boolean;
}

/** Returns the webhooks that fail closed, and whose server this machine cannot reach. Errors: those of `read`. */
export async function findBlockingWebhooks(context: Context): Promise<readonly BlockingWebhook[]> {
  const lists = await Promise.all(
    ['mutating', 'validating'].map((type) => listWebhooks(context.read, `${type}webhookconfigurations`)),
  );
  const webhooks = lists.flat();
  const servers = new Map(webhooks.map(({ clientConfig }) => [serverOf(clientConfig), clientConfig]));
  const reasons = new Map<string, string | undefined>();
  await forEachBounded([...servers], STATUS_LIMITS.webhookProbes, async ([key, config]) =>
    reasons.set(key, await findFault(config, context)),
  );
  return webhooks.flatMap(({ clientConfig, ...webhook }) => {
    const reason = reasons.get(serverOf(clientConfig));
    return reason === undefined ? [] : { ...webhook, service: serviceName(clientConfig.service), reason };
  });
}

async function listWebhooks(read: Read, plural: string) {
  const all = await listAll<ValidatingWebhookConfiguration>(read, `/apis/admissionregistration.k8s.io/v1/${plural}`);
  return all.flatMap(({ metadata, webhooks = [] }) =>
    webhooks
      .filter(({ failurePolicy, rules }) => failurePolicy !== 'Ignore' && rules?.length)
      .map(({ name, clientConfig, rules = [] }) => ({
        name,
        configuration: `${plural}/${metadata.name}`,
        resources: [...new Set(rules.flatMap(({ resources = [] }) => resources))],
        clientConfig,
      })),
  );
}

const serverOf = ({ url, service, caBundle }: WebhookClientConfig): string =>
  [url, serviceName(service), service?.port, caBundle].join();

const serviceName = (service: ServiceName | undefined): string | undefined =>
  service && `${service.namespace}/${service.name}`;

async function findFault(
  { url = '', service, caBundle }: WebhookClientConfig,
  context: Context,
): Promise<string | undefined> {
  const ca = caBundle ? Buffer.from(caBundle, 'base64').toString() : undefined;
  if (service === undefined) {
    if (!URL.canParse(url)) return 'its URL is invalid';
    return probe(new URL(url).origin, { ca, proxy: proxyFor(new URL(url), context.host.environment) }, context);
  }
  const { namespace, name, port = 443 } = service;
  const objects = objectsOf(service, context.read);
  if (context.isSimulated && (await objects.find('services', namespace, name))) return undefined;
  try {
    const endpoint = await endpointOf({ namespace, name, port }, objects);
    return await probe(`https://${authorityOf(endpoint)}`, { ca, serverName: `${name}.${namespace}.svc` }, context);
  } catch (error) {
    if (error instanceof UnknownEndpoint) return error.message;
    throw error;
  }
}

/** Returns the objects from which the API server resolves one Service: itself, and its EndpointSlices. */
function objectsOf(service: ServiceName, read: Read): ClusterObjects {
  const namespace = encodeURIComponent(service.namespace ?? '');
  const name = encodeURIComponent(service.name ?? '');
  const selector = `labelSelector=kubernetes.io/service-name%3D${name}`;
  return {
    find: () => read(`/api/v1/namespaces/${namespace}/services/${name}`),
    list: () => listAll(read, `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?${selector}`),
  };
}

/** Sends neither credentials nor a review, so any response is a success. */
const probe = (origin: string, trust: Trust, { host, timeoutMs }: Context): Promise<string | undefined> =>
  host.send(trust, { method: 'HEAD', url: `${origin}/`, timeoutMs }).then(
    () => undefined,
    ({ code, message }: NoResponse) => {
      if (UNTRUSTED.test(code)) return 'its certificate does not chain to its caBundle';
      return FATAL.test(code) ? abridge(message) : undefined;
    },
  );

/** Returns the aggregated APIs that the API servers cannot use. Errors: those of `read`. */
export const findUnavailableApis = (read: Read): Promise<readonly UnavailableApi[]> =>
  listAs(read, '/apis/apiregistration.k8s.io/v1/apiservices', ({ metadata, spec, status }: APIService) => {
    const condition = status.conditions?.find(({ type }) => type === 'Available');
    if (!spec.service || condition?.status !== 'False') return undefined;
    return { name: metadata.name ?? '', service: serviceName(spec.service), reason: abridge(condition.message ?? '') };
  });

/** Yields one problem for each configuration of webhooks, and for each API. A missing route has its own. */
export function* diagnoseExtensions({
  blockingWebhooks = [],
  unavailableApis = [],
  missingRoutes = [],
}: Observation): Iterable<Problem> {
  const hasRoute = ({ service }: UnavailableApi): boolean => !missingRoutes.some((route) => route.service === service);
  const webhooks = blockingWebhooks.filter(hasRoute);
  for (const [configuration, { reason }] of new Map(webhooks.map((each) => [each.configuration, each]))) {
    const own = webhooks.filter((each) => each.configuration === configuration);
    const resources = [...new Set(own.flatMap((each) => each.resources))];
    const subject =
      resources.includes('*') || resources.includes('*/*') ? 'all writes' : `the writes of ${listNames(resources)}`;
    yield problemOf(
      'webhook-blocking',
      `the webhook ${listNames(own.map(({ name }) => name))} blocks ${subject} that it selects: ${reason}`,
      `start or repair its server; only if it blocks its own repair, and writes may pass unchecked until then, set its failurePolicy to Ignore with ${shell`kubectl edit ${configuration}`}`,
    );
  }
  for (const { name, service, reason } of unavailableApis.filter(hasRoute))
    yield problemOf(
      'api-unavailable',
      `the aggregated API ${name} is unavailable, which also blocks the deletion of namespaces: ${reason}`,
      `start the Pods of service ${service}; only if it was uninstalled, run ${shell`kubectl delete apiservice ${name}`}`,
    );
}

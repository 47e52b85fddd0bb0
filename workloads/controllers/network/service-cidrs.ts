import { contains, type IpRange, parseCidr, parseIp } from '../../../apiserver/api/meta/ip.ts';
import { ipAddress } from '../../../apiserver/api/networking/ip-address.ts';
import { type ServiceCIDR, serviceCIDR } from '../../../apiserver/api/networking/service-cidr.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { Informers } from '../../../apiserver/controller-api/informer.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each, type Key, keyOf, relatedByName } from '../../../apiserver/controller-api/watches.ts';

const FINALIZER = 'networking.k8s.io/service-cidr-finalizer';
const ALLOCATOR = 'ipallocator.k8s.io';
/** The time that all API servers get to stop allocating from a deleted range. */
const GRACE_MS = 10_000;

const terminating = (_: unknown, caches: Informers): readonly Key[] =>
  (caches.of(serviceCIDR)?.list() ?? []).filter(({ metadata }) => metadata.deletionTimestamp).map(keyOf);

/** Marks ServiceCIDRs as ready, and keeps a deleted one while Services need it. Source: pkg/controller/servicecidrs. */
export const serviceCidrController = defineController({
  name: 'service-cidr',
  component: 'service-cidrs-controller',
  watches: [each(serviceCIDR), relatedByName(serviceCIDR, terminating), relatedByName(ipAddress, terminating)],
  // Two ranges that cover each other must not both go.
  concurrency: 1,
  async reconcile({ name }, tools) {
    const range = tools.get(serviceCIDR, '', name);
    if (range === undefined) return;
    const { deletionTimestamp, finalizers = [] } = range.metadata;
    if (!deletionTimestamp) {
      if (!finalizers.includes(FINALIZER)) await setFinalizer(tools, range, true);
      return setReady(tools, range, { status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' });
    }
    if (!finalizers.includes(FINALIZER)) return;
    await tools.fresh(serviceCIDR, ipAddress);
    if (isNeeded(tools, range)) {
      const message =
        'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR';
      return setReady(tools, range, { status: 'False', reason: 'Terminating', message });
    }
    const leftMs = GRACE_MS - tools.ageMs(range, deletionTimestamp);
    if (leftMs > 0) tools.again(leftMs);
    else await setFinalizer(tools, range, false);
  },
});

const rangesOf = ({ spec }: ServiceCIDR): readonly IpRange[] =>
  (spec.cidrs ?? []).flatMap((one) => parseCidr(one) ?? []);

/** Reports whether a Service has an address that only this range contains. */
function isNeeded(tools: Tools, range: ServiceCIDR): boolean {
  const own = rangesOf(range);
  const others = tools
    .list(serviceCIDR)
    .flatMap((one) => (one.metadata.uid === range.metadata.uid ? [] : rangesOf(one)));
  return tools.list(ipAddress).some(({ metadata: { name = '', labels } }) => {
    const ip = labels?.['ipaddress.kubernetes.io/managed-by'] === ALLOCATOR ? parseIp(name) : undefined;
    return ip !== undefined && own.some((one) => contains(one, ip)) && !others.some((one) => contains(one, ip));
  });
}

async function setFinalizer(tools: Tools, range: ServiceCIDR, isSet: boolean): Promise<void> {
  await tools.update<ServiceCIDR>(serviceCIDR, range, ({ metadata }) => {
    metadata.finalizers = [
      ...(metadata.finalizers ?? []).filter((one) => one !== FINALIZER),
      ...(isSet ? [FINALIZER] : []),
    ];
  });
}

async function setReady(
  tools: Tools,
  range: ServiceCIDR,
  facts: { readonly status: string; readonly reason: string; readonly message: string },
): Promise<void> {
  if (range.status.conditions?.some(({ type, status }) => type === 'Ready' && status === facts.status)) return;
  const ready = { type: 'Ready', ...facts, lastTransitionTime: timestamp(tools.clock.wallMs()) };
  const change = ({ status }: ServiceCIDR): void => {
    status.conditions = [...(status.conditions ?? []).filter(({ type }) => type !== 'Ready'), ready];
  };
  await tools.update(serviceCIDR, range, change, { subresource: 'status' });
}

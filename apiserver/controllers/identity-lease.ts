import { hash } from 'node:crypto';
import { sleep } from '../../io/timers.ts';
import { type Lease, leases } from '../api/coordination/lease.ts';
import { isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import { Ages } from '../controller-runner/ages.ts';
import type { ControllerServices } from '../controller-runner/controller.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import type { KubeObject } from '../scheme/json.ts';

const NAMESPACE = 'kube-system';
const LABEL = 'apiserver.kubernetes.io/identity';
const COMPONENT = 'kube-apiserver';

/**
 * Renews the Lease by which clients count the API servers, and deletes the expired ones of others, until `signal` aborts.
 * Resolves after the first attempt, whatever its outcome.
 * Source: Kubernetes controlplane/apiserver/server.go, controller/apiserverleasegc.
 */
export async function keepIdentityLease(
  services: ControllerServices,
  { hostname, isWanted }: { readonly hostname: string; readonly isWanted: () => boolean },
  signal: AbortSignal,
): Promise<void> {
  const holderIdentity = `${serverIdOf(hostname)}_${services.random.uuid()}`;
  const ages = new Ages(services.clock);
  let isFailing = false;
  const report = (error: unknown): void => {
    if (!isFailing && !signal.aborted) services.onError("maintaining the API servers' Leases", error);
    isFailing = true;
  };
  const attempt = async (): Promise<void> => {
    if (!signal.aborted && isWanted()) await renew(services, hostname, holderIdentity);
    isFailing = false;
  };
  const repeat = async (): Promise<void> => {
    while (!signal.aborted) {
      await deleteExpired(services, ages).catch(report);
      await sleep(services.clock, CONTROLLER_LIMITS.apiServerLeaseRenewMs, signal);
      await attempt().catch(report);
    }
  };
  await attempt().catch(report);
  void repeat();
}

/** Returns the name that a kube-apiserver has on the same host, so that an adoption continues its Lease. */
export function serverIdOf(hostname: string): string {
  const parts = [hostname, COMPONENT].map((part) => Buffer.from(part));
  const prefixed = Buffer.concat(parts.flatMap((part) => [Buffer.of(part.length >> 8, part.length), part]));
  // The first 128 bits in the base 32 of RFC 4648.
  const digits = (BigInt(`0x${hash('sha256', prefixed).slice(0, 32)}`) << 2n).toString(32).padStart(26, '0');
  const id = [...digits].map((digit) => 'abcdefghijklmnopqrstuvwxyz234567'[Number.parseInt(digit, 32)]).join('');
  return `apiserver-${id}`;
}

async function renew({ registry, clock }: ControllerServices, hostname: string, holderIdentity: string): Promise<void> {
  const name = serverIdOf(hostname);
  const renewed = (current: KubeObject | undefined): KubeObject => {
    const labels = {
      ...(current?.metadata?.['labels'] as object),
      [LABEL]: COMPONENT,
      'kubernetes.io/hostname': hostname,
    };
    return {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { ...current?.metadata, name, namespace: NAMESPACE, labels },
      spec: {
        holderIdentity,
        leaseDurationSeconds: CONTROLLER_LIMITS.identityLeaseSeconds,
        renewTime: new Date(clock.wallMs()).toISOString().replace('Z', '000Z'),
      },
    };
  };
  await registry.update(leases, NAMESPACE, name, renewed, { allowCreate: true });
}

async function deleteExpired({ registry }: ControllerServices, ages: Ages): Promise<void> {
  const cache = registry.cache(leases);
  await cache.ready();
  const ageMs = ages.now();
  for (const cached of cache.listReadable(NAMESPACE)) {
    if (cached.labels[LABEL] !== COMPONENT) continue;
    const { metadata, spec } = cached.object() as Lease;
    if (ageMs({ metadata }, spec.renewTime) <= 1000 * (spec.leaseDurationSeconds ?? 0)) continue;
    const preconditions = { resourceVersion: metadata.resourceVersion ?? '' };
    await unless(
      registry.delete(leases, NAMESPACE, cached.name, { preconditions }),
      (error) => isNotFound(error) || isConflict(error),
    );
  }
}

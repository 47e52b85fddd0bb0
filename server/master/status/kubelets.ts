/** Finds out whether the API servers of a cluster from `keelson setup` verify its kubelets, and whether they can. */

import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { kubeletIdentityCheck } from '../../../apiserver/handlers/kubelet-identity.ts';
import type { NoResponse } from '../../../kube-client/connections.ts';
import type { Host } from '../../host/host.ts';
import { listNames } from '../../nodes/text.ts';
import type { KubeletTrust } from '../state/settings/kubelet-ca.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { KubeletsStatus } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

const UNREACHABLE = /^E(?:CONN|HOST|NET|TIMEDOUT|NOTFOUND|AI_AGAIN|PIPE)/;
const UPDATE = 'run sudo keelson setup update --install=false';
const VERIFY =
  'run sudo keelson config set kubelet-certificate-authority=/var/lib/keelson/pki/ca.crt (docs/security/certificates.md#verifying-kubelets)';

/** A real node. Only one that is running has a `url`. */
export interface Kubelet {
  readonly name: string;
  readonly url: string | undefined;
  readonly createdMs: number;
}

interface Context {
  readonly host: Pick<Host, 'send' | 'clock'>;
  /** The cluster's CAs. */
  readonly ca: string | undefined;
  readonly trust: Exclude<KubeletTrust, 'other'>;
  readonly timeoutMs: number;
}

/** Verifies the kubelets as an API server would, but without credentials, and as many as the timeout allows. */
export async function observeKubelets(kubelets: readonly Kubelet[], context: Context): Promise<KubeletsStatus> {
  const { host, ca, trust, timeoutMs } = context;
  const untilMs = host.clock.nowMs() + timeoutMs;
  const invalid: string[] = [];
  const unknown: string[] = [];
  await forEachBounded(kubelets, STATUS_LIMITS.kubeletProbes, async ({ name, url, createdMs }) => {
    const leftMs = untilMs - host.clock.nowMs();
    if (url === undefined || leftMs <= 0) return void unknown.push(name);
    await host
      .send({ ca, checkServerIdentity: kubeletIdentityCheck(name) }, { url: `${url}/healthz`, timeoutMs: leftMs })
      .catch(({ code }: NoResponse) => {
        const isStarting = host.clock.wallMs() - createdMs < STATUS_LIMITS.podStartMs;
        (isStarting || UNREACHABLE.test(code) ? unknown : invalid).push(name);
      });
  });
  return { areVerified: trust === 'own', invalid: invalid.sort(), unknown: unknown.sort() };
}

/** Yields the problem with the kubelets' certificates. The verification comes last, so that no node loses its logs. */
export function* diagnoseKubelets(kubelets: KubeletsStatus | undefined): Iterable<Problem> {
  if (kubelets === undefined) return;
  const { areVerified, invalid, unknown } = kubelets;
  if (areVerified && invalid.length > 0)
    yield problemOf(
      'kubelet-certificate',
      `logs and exec fail on ${listNames(invalid)}, whose kubelet has no valid serving certificate`,
    );
  if (areVerified) return;
  const lacking = [...invalid, ...unknown];
  yield problemOf(
    'kubelets-unverified',
    'the API servers do not verify the kubelets, so logs and exec can be intercepted',
    lacking.length === 0
      ? `all kubelets have their certificates, so ${VERIFY}`
      : `first upgrade all masters; then on one master and on ${listNames(lacking)}, ${UPDATE}; only when this status names no more nodes, ${VERIFY}`,
  );
}

import type { ConfigMap } from '../../../apiserver/api/core/config-map.ts';
import type { Access } from '../../../kube-client/access.ts';
import type { HttpRequest } from '../../../kube-client/connections.ts';
import { probeReadiness } from '../../../kube-client/ready.ts';
import { isReport } from '../../../kube-client/usage/ask.ts';
import type { Host } from '../../host/host.ts';
import { askUsageOf } from '../state/admin-api.ts';
import type { LocatedServer } from '../state/registration.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { ApiServerStatus, NotChecked } from './observation.ts';

const KMS_CHECK = 'kms-providers';

export interface ProbeOptions {
  readonly host: Host;
  readonly access: Access;
  readonly timeoutMs: number;
}

/** Probes an API server's readiness and shortages. Adds to `notChecked` if only the latter stay unknown. */
export async function observeApiServer(
  server: LocatedServer,
  { notChecked, ...options }: ProbeOptions & { readonly notChecked: NotChecked[] },
): Promise<ApiServerStatus> {
  const { url, master = url } = server;
  const { host, access, timeoutMs } = options;
  const [status, usage] = await Promise.all([
    probeApiServer(server, options),
    askUsageOf(host, access, { url, timeoutMs }),
  ]);
  if (isReport(usage)) return { ...status, shortages: usage.shortages };
  const failed = usage.state === 'unreachable' || usage.state === 'failed';
  if (status.responds) notChecked.push({ subject: `shortages of ${master}`, reason: usage.problem, failed });
  return status;
}

/** Returns the balancer that the add-on kube-proxy has given up, if any. Errors: NoResponse. */
export async function readRejectedBalancer(
  url: string,
  { host, access, timeoutMs }: ProbeOptions,
): Promise<string | undefined> {
  const path = '/api/v1/namespaces/kube-system/configmaps/keelson-addon-kube-proxy';
  const { status, text } = await host.send(access, { url: url + path, timeoutMs });
  return status === 200 ? (JSON.parse(text) as ConfigMap).data?.['rejected'] : undefined;
}

/**
 * Returns the readiness of an API server. /readyz withholds the reasons, so the first failed check is requested by
 * itself.
 */
async function probeApiServer(
  server: LocatedServer,
  { host, access, timeoutMs }: ProbeOptions,
): Promise<ApiServerStatus> {
  const { url } = server;
  const connections = { send: (request: HttpRequest) => host.send(access, request) };
  const { state, problem: full, failedChecks = [] } = await probeReadiness(connections, { url, timeoutMs });
  if (state === 'ready') return { ...server, ready: true, responds: true };
  // All checks of the start fail together.
  const problem = full.replaceAll(/, poststarthook\/[^,]+/g, '');
  // Without its KMS, a server may also fail the checks of its start.
  const check = failedChecks.includes(KMS_CHECK) && !failedChecks.includes('etcd') ? KMS_CHECK : failedChecks[0];
  const detail =
    check === undefined
      ? undefined
      : await connections.send({ url: `${url}/readyz/${check}`, timeoutMs }).catch(() => undefined);
  const reason =
    detail?.status === 500 &&
    detail.text
      .replace(/^internal server error:|\s+/g, ' ')
      .trim()
      .slice(0, STATUS_LIMITS.maxReasonChars);
  const error = reason ? `${problem} (${reason})` : problem;
  return {
    ...server,
    ready: false,
    responds: state !== 'down',
    error,
    ...(check === KMS_CHECK && { kmsProblem: reason || problem }),
  };
}

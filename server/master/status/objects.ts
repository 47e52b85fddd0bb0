import type { Release } from '../../../apiserver/scheme/releases.ts';
import { messageOf } from '../../../base/error-message.ts';
import { successOf } from '../../../kube-client/client.ts';
import type { Read } from '../../../kube-client/list.ts';
import { StatusError } from '../../../kube-client/status-error.ts';
import { kubeletTrustOf } from '../state/settings/kubelet-ca.ts';
import { textIn, type Values } from '../state/settings/values.ts';
import { parseJson } from '../state/store.ts';
import { observeAddons } from './addons.ts';
import type { ProbeOptions } from './api-servers.ts';
import { findBlockingWebhooks, findUnavailableApis } from './extensions.ts';
import { observeKubelets } from './kubelets.ts';
import { observeNodes } from './nodes.ts';
import type { NotChecked, Observation } from './observation.ts';
import { findUnenforcedPolicies } from './policies.ts';

interface Options extends ProbeOptions {
  readonly release: Release | undefined;
  /** The settings of a cluster of masters. */
  readonly settings?: Values | undefined;
  readonly notChecked: NotChecked[];
}

/** Reads the nodes, add-ons, webhooks and aggregated APIs from a ready API server. Adds failures to `notChecked`. */
export async function observeObjects(url: string | undefined, options: Options): Promise<Partial<Observation>> {
  const { host, access, timeoutMs, release, settings, notChecked } = options;
  if (url === undefined || access.cert === undefined) {
    const reason = url === undefined ? 'no API server is ready' : "they need an administrator's credentials";
    notChecked.push({ subject: 'nodes, add-ons, webhooks and aggregated APIs', reason, failed: false });
    return {};
  }
  const read: Read = async <T>(path: string) => {
    const { status, text } = await host.send(access, { url: url + path, timeoutMs });
    return status === 404 ? undefined : (successOf({ status, body: parseJson(text) }) as T);
  };
  const attempt = <T>(subject: string, work: Promise<T>): Promise<T | undefined> =>
    work.catch((error) => {
      const isDenied = error instanceof StatusError && (error.status === 401 || error.status === 403);
      notChecked.push({ subject, reason: messageOf(error), failed: !isDenied });
      return undefined;
    });
  const nodes = await attempt('nodes and add-ons', observeNodes(read, release));
  const isSimulated = nodes?.states.some((node) => node.isSimulated) === true;
  if (nodes?.kubelets !== undefined && settings === undefined)
    notChecked.push({
      subject: 'kubelets and NetworkPolicies',
      reason: "they need a master's directory",
      failed: false,
    });
  const trust = settings && kubeletTrustOf(settings);
  const [addons, blockingWebhooks, unavailableApis, unenforcedPolicies, kubelets] = await Promise.all([
    nodes && attempt('add-ons', observeAddons({ read, nodes: nodes.states, nowMs: host.clock.wallMs() })),
    attempt('webhooks', findBlockingWebhooks({ read, host, timeoutMs, isSimulated })),
    attempt('aggregated APIs', findUnavailableApis(read)),
    settings && attempt('NetworkPolicies', findUnenforcedPolicies(read, textIn(settings, 'addons'))),
    nodes?.kubelets && trust && trust !== 'other'
      ? observeKubelets(nodes.kubelets, { host, ca: access.ca, trust, timeoutMs })
      : undefined,
  ]);
  return { nodes: nodes?.status, addons, blockingWebhooks, unavailableApis, unenforcedPolicies, kubelets };
}

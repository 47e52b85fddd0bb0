import { parseServiceRanges } from '../../apiserver/allocation/service-network.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { formatCidr, type IpAddress, parseIp } from '../../apiserver/api/meta/ip.ts';
import { at, isArray, type KubeObject, textAt } from '../../apiserver/scheme/json.ts';
import { minorOf, RELEASES, UNRECORDED_RELEASE } from '../../apiserver/scheme/releases.ts';
import { isSimulatedAddress } from '../../workloads/nodes/addresses.ts';
import { isHeld } from '../../workloads/nodes/fork.ts';
import { FORK_LIMITS } from './limits.ts';

/** The parts of a source that are absent from its fork, with the sentence that precedes their names. */
const ABSENT = {
  webhooks: 'Admission webhooks that are skipped',
  apis: 'Aggregated APIs that are not called',
  conversions: 'Custom resources that cannot be converted between versions',
  schedulers: 'Schedulers that do not run, so that their new Pods stay pending',
  gates: 'Readiness gates that open as soon as the containers of a new Pod are ready',
} as const;

/** Derives the settings of a fork, and what it lacks, from the built-in objects of its source. */
export class Survey {
  readonly #nodes: { readonly name: string; readonly hostIP: string | undefined }[] = [];
  readonly #held = new Map<string | undefined, number | undefined>();
  readonly #absent = new Map<string, Set<string>>();
  #kubeadmMinor: number | undefined;
  #kubeletMinor = 0;
  #ranges: string | undefined;
  /** An address of each family, that of the Service `kubernetes` first. */
  readonly #addresses = new Map<string, IpAddress>();
  #apiAddress: IpAddress | undefined;
  #ports = { first: 30_000, last: 32_767 };

  see(object: KubeObject): void {
    const { kind, metadata: { namespace, name = '', uid, generation } = {} } = object;
    if (isHeld(object)) this.#held.set(uid, generation);
    if (kind === 'Node') this.#seeNode(object as Node);
    else if (kind === 'Service') this.#seeService(object as Service);
    else if (kind === 'ServiceCIDR' && name === 'kubernetes') this.#ranges = String(at(object, 'spec', 'cidrs'));
    else if (kind === 'ConfigMap' && namespace === 'kube-system' && name === 'kubeadm-config')
      this.#kubeadmMinor = minorIn(
        /^kubernetesVersion: (.*)/m.exec(textAt(object, 'data', 'ClusterConfiguration'))?.[1],
      );
    else if (kind === 'APIService' && at(object, 'spec', 'service')) this.#miss('apis', name);
    else if (textAt(object, 'spec', 'conversion', 'strategy') === 'Webhook') this.#miss('conversions', name);
    const webhooks = object['webhooks'];
    const scheduler = textAt(object, 'spec', 'schedulerName');
    for (const webhook of isArray(webhooks) ? webhooks : []) this.#miss('webhooks', textAt(webhook, 'name'));
    const gates = at(object, 'spec', 'readinessGates');
    for (const gate of isArray(gates) ? gates : []) this.#miss('gates', textAt(gate, 'conditionType'));
    if (scheduler !== '' && scheduler !== 'default-scheduler') this.#miss('schedulers', scheduler);
  }

  /** Returns the result of the survey. `stated` is the release that the source itself reports. */
  conclude(stated: string | undefined) {
    const minor = minorIn(stated) ?? this.#kubeadmMinor ?? (this.#kubeletMinor || undefined);
    const sourceRelease = minor === undefined ? undefined : `1.${minor}`;
    const release =
      minor === undefined ? UNRECORDED_RELEASE : (RELEASES.findLast((one) => minorOf(one) <= minor) ?? RELEASES[0]);
    const notes = Object.entries(ABSENT).flatMap(([part, text]) => {
      const names = [...(this.#absent.get(part) ?? [])];
      return names.length === 0 ? [] : [`${text}: ${listNames(names)}.`];
    });
    if (sourceRelease === undefined) notes.push("The source's Kubernetes release is unknown.");
    else if (sourceRelease !== release) notes.push(`Keelson cannot serve the source's Kubernetes ${sourceRelease}.`);
    return {
      nodes: this.#nodes.toSorted((a, b) => rankOf(a.hostIP) - rankOf(b.hostIP)),
      held: this.#held,
      sourceRelease,
      release,
      serviceRanges: [this.#ranges, this.#guessRanges()].find(
        (text) => typeof parseServiceRanges(text ?? '') !== 'string',
      ),
      nodePorts: `${this.#ports.first}-${this.#ports.last}`,
      notes,
    };
  }

  #miss(part: keyof typeof ABSENT, name: string): void {
    this.#absent.set(part, (this.#absent.get(part) ?? new Set<string>()).add(name));
  }

  #seeNode({ metadata: { name = '' }, status }: Node): void {
    this.#nodes.push({ name, hostIP: status.addresses?.find(({ type }) => type === 'InternalIP')?.address });
    this.#kubeletMinor = Math.max(this.#kubeletMinor, minorIn(status.nodeInfo.kubeletVersion) ?? 0);
  }

  #seeService({ metadata, spec }: Service): void {
    for (const ip of (spec.clusterIPs ?? []).flatMap((text) => parseIp(text) ?? [])) {
      this.#addresses.set(ip.family, ip);
      if (metadata.namespace === 'default' && metadata.name === 'kubernetes') this.#apiAddress ??= ip;
    }
    for (const port of [spec.healthCheckNodePort, ...(spec.ports ?? []).map(({ nodePort }) => nodePort)])
      if (port) this.#ports = { first: Math.min(port, this.#ports.first), last: Math.max(port, this.#ports.last) };
  }

  /**
   * Returns the widest ranges that fit the Services, for a source without ServiceCIDRs. The Service `kubernetes` has the
   * first address of the first range.
   */
  #guessRanges(): string | undefined {
    const first = this.#apiAddress;
    if (first === undefined) return undefined;
    const rangeOf = ({ family, value }: IpAddress, hostBits: bigint): string =>
      formatCidr({
        family,
        first: (value >> hostBits) << hostBits,
        bits: (family === 'IPv4' ? 32 : 128) - Number(hostBits),
      });
    let hostBits = MAX_HOST_BITS;
    while ((first.value - 1n) % (1n << hostBits) !== 0n) hostBits--;
    const others = [...this.#addresses.values()].filter(({ family }) => family !== first.family);
    return [rangeOf(first, hostBits), ...others.map((ip) => rangeOf(ip, MAX_HOST_BITS))].join();
  }
}

const MAX_HOST_BITS = 20n;

/**
 * Returns the sort key of a node. A node's position decides the addresses of its new Pods, so simulated nodes keep the
 * positions that they had.
 */
const rankOf = (hostIP = ''): number => Number((isSimulatedAddress(hostIP) && parseIp(hostIP)?.value) || 2 ** 32);

/** Returns 34 for `v1.34.2-eks-1`. */
function minorIn(version: string | undefined): number | undefined {
  const digits = /^v?1\.(\d{1,3})\b/.exec(version ?? '')?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Joins the first few names, and counts the others. */
export function listNames(names: readonly string[]): string {
  const rest = names.length - FORK_LIMITS.listedNames;
  return `${names.toSorted().slice(0, FORK_LIMITS.listedNames).join(', ')}${rest > 0 ? ` and ${rest} more` : ''}`;
}

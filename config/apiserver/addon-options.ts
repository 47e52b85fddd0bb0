import type { ServiceNetwork } from '../../apiserver/allocation/service-network.ts';
import { formatCidr, formatIp } from '../../apiserver/api/meta/ip.ts';
import { assert } from '../../base/assert.ts';
import { ADDONS, type AddonSettings } from '../../workloads/addons/settings.ts';
import type { Settings } from '../settings.ts';
import { invalidValue, UsageError } from '../usage-error.ts';

/** The place of the DNS Service in the first Service range, where `kubeadm join` points the kubelet. */
const DNS_OFFSET = 10n;

/** Reads the settings of the add-ons. Returns undefined except on a master. Errors: UsageError. */
export function addonSettings(settings: Settings, { ranges, nodePorts }: ServiceNetwork): AddonSettings | undefined {
  const [services] = ranges;
  assert(services !== undefined, 'there is a Service range');
  if (settings.mode !== 'master') return undefined;
  const names = settings.get('addons');
  const images = {
    coredns: imageOf(settings, 'coredns'),
    'kube-proxy': imageOf(settings, 'kube-proxy'),
    flannel: imageOf(settings, 'flannel'),
    'flannel-cni-plugin': imageOf(settings, 'flannel-cni-plugin'),
    'kube-router': imageOf(settings, 'kube-router'),
  };
  const enabled = ADDONS.filter((name) => names.includes(name));
  if (enabled.length < new Set(names).size && names.join() !== 'none')
    throw invalidValue('addons', names.join(), `must be none, or a list of ${ADDONS.join(', ')}`);
  const privileged = enabled.find((name) => name === 'kube-proxy' || name === 'kube-router');
  if (privileged !== undefined && !settings.get('allow-privileged'))
    throw new UsageError(`the add-on ${privileged} needs --allow-privileged; or set --addons without it`, {
      conflict: 'allow-privileged',
    });
  if (enabled.includes('coredns') && services.first + DNS_OFFSET > services.last)
    throw new UsageError('the add-on coredns needs a Service range of 16 addresses; or set --addons without it', {
      conflict: 'addons',
    });
  const clusterCidr = settings.get('cluster-cidr').join();
  if (enabled.includes('flannel') && clusterCidr === '')
    throw new UsageError('the add-on flannel needs --cluster-cidr; or set --addons without it', { conflict: 'addons' });
  const dnsIp = formatIp(services.family, services.first + DNS_OFFSET);
  return {
    enabled: names.length > 0 ? enabled : undefined,
    images,
    clusterCidr,
    serviceCidr: ranges.map(formatCidr).join(),
    nodePorts: `${nodePorts.first}-${nodePorts.last}`,
    dnsIp,
    apiHosts: settings.get('tls-san'),
  };
}

function imageOf(settings: Settings, addon: keyof AddonSettings['images']): string {
  const image = settings.get(`${addon}-image`);
  if (/^[\w.:/@[\]-]*$/.test(image) && !image.includes('//')) return image;
  throw invalidValue(`${addon}-image`, image, `must be an image such as registry.example.com/${addon}:TAG`);
}

/** CoreDNS forwards to the name servers in the kubelet's resolv.conf. In its Pod, a loopback address is CoreDNS itself. */

import { warning } from './findings.ts';
import type { Choices, Facts, Finding } from './model.ts';
import { NODE } from './places.ts';
import { readIfAny } from './read.ts';

const LOOPBACK = /(?<=^nameserver[ \t]+)(?:127\.\S+|0\.0\.0\.0|::1?)(?!\S)/gm;

/** Finds that file. kubeadm chooses systemd-resolved's own if that service runs. */
export function inspectResolver(
  { registration }: Choices,
  { kubeletSettings, activeUnits }: Pick<Facts, 'kubeletSettings' | 'activeUnits'>,
): Facts['resolver'] {
  const configured = [...kubeletSettings.matchAll(/^[^#\n]*\bresolvConf"?: *["']?([^\s"',}]*)/gm)].at(-1)?.[1];
  const usual = activeUnits.includes('systemd-resolved') ? '/run/systemd/resolve/resolv.conf' : '/etc/resolv.conf';
  const path = registration?.kubeletFlags['resolv-conf'] ?? configured ?? usual;
  return { path, loopbacks: readIfAny(path)?.match(LOOPBACK) ?? [] };
}

/**
 * Returns a warning if the machine's nameserver is on loopback, where Pods cannot reach it. It is no error, because the
 * cluster's DNS may run on other nodes, or forward elsewhere.
 */
export const checkResolver = ({ resolver: { path, loopbacks } }: Facts): readonly Finding[] =>
  warning(
    'Resolver',
    loopbacks.length > 0,
    `Pods cannot reach the nameserver ${loopbacks[0]} in ${path}, so CoreDNS would fail on this node; ` +
      `list other servers in a new file, and name it as resolvConf in a file in ${NODE.kubeletDropIns}`,
  );

/** Parses the flags that describe a node. Errors of all: UsageError. */

import { isIP } from 'node:net';
import { mayLabel } from '../apiserver/admission/node-restriction/nodes.ts';
import { labelValue, qualifiedName } from '../apiserver/scheme/names.ts';
import { parseQuantity } from '../apiserver/scheme/quantity.ts';
import { isLoopback } from '../config/member/exposure.ts';
import type { SETUP_MACHINE_FLAGS, SETUP_MASTER_FLAGS } from '../config/setup-flags.ts';
import { invalidValue, UsageError } from '../config/usage-error.ts';
import type { Flags } from '../config/values.ts';
import { MIB } from './memory.ts';
import { type Choices, INSTALLABLE, type Registration, type Request, type Taint } from './model.ts';

type MachineFlags = Flags<typeof SETUP_MACHINE_FLAGS>;

/** The kubelet's flags that setup sets, or that it has a flag for. */
const OWN_FLAGS = /^(?:node-ip|config-dir|hostname-override|cloud-provider|node-labels|register-with-taints)$/;

/** Returns the choices that a setup and an update share. */
export function readMachineFlags(
  flags: MachineFlags,
  earlier: Choices | undefined,
): Pick<Request, 'address' | 'mirror' | 'ignored' | 'versions' | 'reservedMib' | 'isDryRun'> {
  const address = flags.has('advertise-address') ? flags.get('advertise-address') : undefined;
  if (address !== undefined && (isIP(address) === 0 || isLoopback(address)))
    throw invalidValue('advertise-address', address, 'must be an IP address that other machines reach');
  const mirror = flags.has('mirror') ? flags.get('mirror').replace(/\/+$/, '') || undefined : earlier?.mirror;
  if (mirror !== undefined && !/^https?:\/\/[\w.:/~%[\]-]+$/.test(mirror))
    throw new UsageError('--mirror must be an http or https URL without credentials');
  const ignored = flags.has('ignore-preflight-errors') ? flags.get('ignore-preflight-errors') : earlier?.ignored;
  return {
    address,
    mirror,
    ignored: ignored?.map((each) => each.toLowerCase()) ?? [],
    versions: readVersions(flags, earlier),
    reservedMib: flags.has('reserved-memory') ? parseMib(flags.get('reserved-memory')) : earlier?.reservedMib,
    isDryRun: flags.get('dry-run'),
  };
}

/** Returns what a node registers with, or undefined if no flag says. */
export function readRegistration(flags: Flags<typeof SETUP_MASTER_FLAGS>): Registration | undefined {
  const names = ['cloud-provider', 'node-labels', 'node-taints', 'kubelet-arg'] as const;
  if (!names.some((name) => flags.has(name))) return undefined;
  const kubeletFlags = Object.fromEntries(flags.get('kubelet-arg').map(parseKubeletFlag));
  if (flags.has('cloud-provider')) kubeletFlags['cloud-provider'] = flags.get('cloud-provider');
  if (flags.has('node-labels')) kubeletFlags['node-labels'] = flags.get('node-labels').map(checkLabel).join();
  return { taints: flags.get('node-taints').map(parseTaint), kubeletFlags };
}

function readVersions(flags: MachineFlags, earlier: Choices | undefined): Choices['versions'] {
  const entries = INSTALLABLE.flatMap((name) => {
    const flag = `${name}-version` as const;
    const text = flags.has(flag) ? flags.get(flag) : (earlier?.versions?.[name] ?? 'default');
    if (text === 'default') return [];
    const [, version, checksum] = /^v?(\d{1,4}\.\d{1,4}\.\d{1,4}(@sha256:[0-9a-f]{64})?)$/.exec(text) ?? [];
    if (version === undefined || (name === 'kubelet' && checksum !== undefined))
      throw invalidValue(flag, text, 'must be a version with three numbers, or default');
    return [[name, version]];
  });
  return Object.fromEntries(entries);
}

function parseMib(text: string): Choices['reservedMib'] {
  if (text === 'default') return text;
  const mib = Number((parseQuantity(text)?.nanos ?? 0n) / 1_000_000_000n) / MIB;
  if (text !== '0' && mib < 1) throw invalidValue('reserved-memory', text, 'must be a size such as 2Gi, 0 or default');
  return Math.floor(mib);
}

function checkLabel(text: string): string {
  const [, key = '', value = ''] = /^([^=]+)=(.*)$/.exec(text) ?? [];
  const [problem] = key === '' ? ['must be KEY=VALUE'] : [...qualifiedName(key), ...labelValue(value)];
  if (problem !== undefined) throw invalidValue('node-labels', text, problem);
  if (!mayLabel(key))
    throw invalidValue('node-labels', text, 'a node may not give itself this label; add it with kubectl label node');
  return text;
}

function parseTaint(text: string): Taint {
  const [, key = '', value = '', effect] = /^([^=:]+)(?:=([^:]*))?:((?:Prefer)?NoSchedule|NoExecute)$/.exec(text) ?? [];
  if (effect === undefined)
    throw invalidValue('node-taints', text, 'must be KEY=VALUE:EFFECT, with NoSchedule, PreferNoSchedule or NoExecute');
  const [problem] = [...qualifiedName(key), ...labelValue(value)];
  if (problem !== undefined) throw invalidValue('node-taints', text, problem);
  return { key, value, effect };
}

function parseKubeletFlag(text: string): readonly [string, string] {
  const [, name, value = ''] = /^(?:--)?([a-z][a-z0-9-]*)=([^\s"'\\]*)$/.exec(text) ?? [];
  if (name === undefined) throw invalidValue('kubelet-arg', text, 'must be NAME=VALUE, without spaces or quotes');
  if (OWN_FLAGS.test(name)) throw invalidValue('kubelet-arg', text, 'keelson setup sets it from its own flags');
  return [name, value];
}

/** containerd's configuration and unit. */

import { isOlder, type Version } from '../base/semantic-version.ts';
import { publicFile } from './contents.ts';
import { formatCredentials } from './credentials.ts';
import type { Facts, FileSpec, SetupState } from './model.ts';
import { FILES, NODE } from './places.ts';
import { isWritable, when } from './steps.ts';

/** Containers outlive a restart of containerd, which manages their cgroups itself. */
export const CONTAINERD_UNIT = publicFile(FILES.containerdUnit, [
  '[Unit]',
  'Description=containerd',
  'After=network.target systemd-modules-load.service',
  '[Service]',
  'Type=notify',
  'ExecStart=/usr/local/bin/containerd',
  'Restart=always',
  'RestartSec=2s',
  'KillMode=process',
  'Delegate=yes',
  'TasksMax=infinity',
  'OOMScoreAdjust=-999',
  '[Install]',
  'WantedBy=multi-user.target',
]);

/** Containers inherit the limit, and systemd's 1,024 files are too few for servers such as Envoy. */
const DROP_IN = publicFile(FILES.containerdDropIn, [
  '[Service]',
  `EnvironmentFile=-${FILES.proxy}`,
  'LimitNOFILE=1048576',
]);

/** Returns the files for a containerd of this version. A configuration of the user's is kept. */
export const containerdFiles = (state: SetupState, version: Version): readonly FileSpec[] => [
  ...when(isWritable(state.facts, FILES.containerd), configOf(state.facts, version)),
  DROP_IN,
  ...proxyFile(state),
];

/** Returns the cgroup driver of containerd, which the kubelet must share. */
export const cgroupDriverOf = (facts: Facts): 'systemd' | 'cgroupfs' =>
  isWritable(facts, FILES.containerd) || /SystemdCgroup = true/.test(facts.containerd.config) ? 'systemd' : 'cgroupfs';

function configOf({ containerd: { dropIns } }: Facts, version: Version): FileSpec {
  const format = formatOf(version, dropIns);
  const plugin = (name: string): string => `plugins."io.containerd.${format === 2 ? 'grpc.v1.cri' : `cri.v1.${name}`}"`;
  // containerd rejects these older settings beside `config_path`.
  const hasRegistries = /^[^#\n]*(?:\bmirrors\b|\.tls\])/m.test(dropIns);
  return publicFile(FILES.containerd, [
    `version = ${format}`,
    `imports = ["${NODE.containerdDropIns}/*.toml"]`,
    `[${plugin('runtime')}.containerd.runtimes.runc]`,
    '  runtime_type = "io.containerd.runc.v2"',
    '  options = { SystemdCgroup = true }',
    ...when(!hasRegistries, `[${plugin('images')}.registry]`, `  config_path = "${NODE.registries}"`),
  ]);
}

/**
 * Returns the format version for containerd's configuration. containerd 2.3 migrates each older drop-in, and rejects a
 * newer one. 2.0 to 2.2 migrate only the merged files, and would lose the runtimes of an older drop-in.
 */
function formatOf(version: Version, dropIns: string): number {
  const newest = newestFormatOf(version);
  return newest === 3 && formatsIn(dropIns).includes(2) ? 2 : newest;
}

/** Returns the highest `version` of a configuration that a containerd reads. */
export function newestFormatOf(version: Version): number {
  if (isOlder(version, [2, 0, 0])) return 2;
  return isOlder(version, [2, 3, 0]) ? 3 : 4;
}

/** Returns the `version` of each configuration in a text. */
export const formatsIn = (text: string): readonly number[] =>
  (text.match(/(?<=^ *version *= *)\d+/gm) ?? []).map(Number);

/**
 * Returns the file with containerd's proxy variables, if it needs one. A node that has pulled its images without a
 * proxy gets none later. The file is private, because the URLs may contain a password.
 */
function proxyFile({ facts, cluster }: SetupState): readonly FileSpec[] {
  const { NO_PROXY = '', ...proxies } = facts.proxy;
  const isWanted = FILES.proxy in facts.hashes || (!facts.isNode && !facts.containerd.hasProxy);
  const direct = [NO_PROXY, 'localhost', '127.0.0.1', '.svc', '.cluster.local', ...cluster.ranges];
  const text = formatCredentials({ ...proxies, NO_PROXY: direct.filter(Boolean).join() });
  return when(isWanted && Object.keys(proxies).length > 0, { path: FILES.proxy, text, mode: 0o600 });
}

// Stands in for a master's kubelet: runs the command of each manifest as a process, starts it again when it exits, and
// stops it when its file is removed or changed. The logs are /var/log/NAME.log.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parse } from 'yaml';
import { start } from '../../kit/process.ts';

const MANIFESTS = '/etc/kubernetes/manifests';
/** A kubelet allows 30 s, all of which a kube-apiserver with open watches takes. */
const GRACE_MS = 3_000;
const POLL_MS = 300;

function read(file: string): string | undefined {
  try {
    return readFileSync(join(MANIFESTS, file), 'utf8');
  } catch {
    return undefined;
  }
}

async function runPod(file: string): Promise<void> {
  const text = read(file);
  // kubeadm creates a manifest before it writes it.
  if (text === undefined || text === '') return;
  const [{ name, command }] = parse(text).spec.containers;
  const pod = start('setpriv', ['--pdeathsig=KILL', ...command], { logPath: `/var/log/${name}.log` });
  while (read(file) === text && pod.child.exitCode === null && pod.child.signalCode === null) await pause(POLL_MS);
  await pod.stop('SIGTERM', GRACE_MS);
  await pause(1_000);
}

process.stdout.write('ready\n');
for (const running = new Set<string>(); ; await pause(POLL_MS)) {
  const files = existsSync(MANIFESTS) ? readdirSync(MANIFESTS) : [];
  for (const file of existsSync('/etc/kubelet-paused') ? [] : files) {
    if (running.has(file) || file.startsWith('.')) continue;
    running.add(file);
    void runPod(file).finally(() => running.delete(file));
  }
}

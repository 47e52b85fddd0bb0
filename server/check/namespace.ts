/** Each run has a namespace of its own, which records enough for another run to detect whether it is abandoned. */

import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import type { Namespace } from '../../apiserver/api/core/namespace.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { listAll } from '../../kube-client/list.ts';
import { pending, waitFor } from '../host/wait.ts';
import type { CheckApi } from './api.ts';
import { CHECK_LIMITS } from './limits.ts';

export const NAMESPACES = '/api/v1/namespaces';
const PREFIX = 'keelson-check-';
const LABEL = 'check.keelson/run';
const LIFE = 'check.keelson/life-seconds';
const OWNER = 'check.keelson/process';

/** Creates the namespace of a run, and returns its name. It also deletes those of killed runs. Errors: StatusError. */
export async function createNamespace(api: CheckApi, lifeSeconds: number): Promise<string> {
  const others = await listAll<Namespace>(api.read, `${NAMESPACES}?labelSelector=${LABEL}`);
  const { metadata } = await api.create<Namespace>(NAMESPACES, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: {
      generateName: PREFIX,
      labels: { [LABEL]: 'true', 'pod-security.kubernetes.io/enforce': 'restricted' },
      annotations: { [LIFE]: String(lifeSeconds), [OWNER]: `${processSpace() ?? ''}/${process.pid}` },
    },
  });
  // This machine's clock may differ from the cluster's.
  const nowMs = Date.parse(metadata.creationTimestamp ?? '');
  const abandoned = others.filter((other) => isAbandoned(other, nowMs));
  await Promise.allSettled(abandoned.map((other) => startRemoval(api, other.metadata.name ?? '')));
  return metadata.name ?? '';
}

/** Deletes a namespace, and reports whether it is gone. */
export async function removeNamespace(api: CheckApi, name: string): Promise<boolean> {
  const isGone = async () => (await api.read(`${NAMESPACES}/${name}`)) === undefined || pending();
  try {
    await startRemoval(api, name);
    return await waitFor({ clock: nodeClock, timeoutMs: CHECK_LIMITS.removalMs }, isGone);
  } catch {
    return false;
  }
}

async function startRemoval(api: CheckApi, name: string): Promise<void> {
  await api.remove(`${NAMESPACES}/${name}`);
  await api.remove(`${NAMESPACES}/${name}/pods`);
}

function isAbandoned(
  { metadata: { name = '', annotations = {}, creationTimestamp } }: Namespace,
  nowMs: number,
): boolean {
  if (!name.startsWith(PREFIX)) return false;
  const [space = '', pid] = (annotations[OWNER] ?? '').split('/');
  if (space === processSpace() && hasExited(Number(pid))) return true;
  return nowMs > Date.parse(creationTimestamp ?? '') + 1000 * Number(annotations[LIFE]);
}

/** Identifies the kernel and the namespace in which this process has its ID. Only Linux reports them. */
function processSpace(): string | undefined {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id');
    return createHash('sha256').update(boot).update(readlinkSync('/proc/self/ns/pid')).digest('hex').slice(0, 32);
  } catch {
    return undefined;
  }
}

function hasExited(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

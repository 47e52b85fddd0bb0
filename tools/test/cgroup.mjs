// Puts a test process in a control group. Files then share the CPU by weight, however many processes each has, and the
// CPU time of a file includes the children of the masters that it kills.

import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

/** The time in which the last processes of a file may undo their mounts and faults. */
const EXIT_MS = 10_000;
const POLL_MS = 50;

/** `stalledSeconds` is the time in which the group only waited for a core. */
/** @typedef {{ cpuSeconds: number, stalledSeconds: number }} Usage */

/**
 * Moves a new process into groups below those of this one, where the system allows it. Returns a function that kills
 * its remaining descendants, removes the groups, and resolves with their usage.
 * @param {number} pid @param {number} weight 100 is the default
 * @returns {() => Promise<Usage | undefined>}
 */
export function enterCgroup(pid, weight) {
  const unified = create(pid, { mount: /^\S+ (\S+) cgroup2 /m, own: /^0::(.*)/m });
  if (unified === undefined) return async () => undefined;
  const legacy = create(pid, { mount: /^\S+ (\S+) cgroup \S*\bcpu\b/m, own: /^\d+:[^:]*\bcpu\b[^:]*:(.*)/m });
  if (legacy === undefined) write(join(unified, 'cpu.weight'), weight);
  else write(join(legacy, 'cpu.shares'), weight * 10);
  return async () => {
    await untilEmpty(unified);
    write(join(unified, 'cgroup.kill'), 1);
    await untilEmpty(unified);
    const usage = {
      cpuSeconds: Number(find(join(unified, 'cpu.stat'), /^usage_usec (\d+)/m)) / 1e6,
      stalledSeconds: Number(find(join(unified, 'cpu.pressure'), /^full .*total=(\d+)/m) ?? 0) / 1e6,
    };
    for (const group of [unified, legacy]) if (group !== undefined) attempt(() => remove(group));
    return usage;
  };
}

/** @param {number} pid @param {{ mount: RegExp, own: RegExp }} hierarchy */
function create(pid, { mount, own }) {
  const [top, parent] = [find('/proc/self/mounts', mount), find('/proc/self/cgroup', own)];
  if (top === undefined || parent === undefined) return undefined;
  return attempt(() => {
    const group = join(top, parent, `keelson-test-${randomUUID()}`);
    mkdirSync(group);
    // A kubelet in a user namespace exits if it cannot read every group.
    chmodSync(group, 0o755);
    write(join(group, 'cgroup.procs'), pid);
    return group;
  });
}

/** @param {string} group */
async function untilEmpty(group) {
  const isPopulated = () => find(join(group, 'cgroup.events'), /^populated (\d)/m) === '1';
  for (let waitedMs = 0; waitedMs < EXIT_MS && isPopulated(); waitedMs += POLL_MS) await delay(POLL_MS);
}

/** @param {string} group */
function remove(group) {
  for (const entry of readdirSync(group, { withFileTypes: true }))
    if (entry.isDirectory()) remove(join(group, entry.name));
  rmdirSync(group);
}

/** @param {string} path @param {RegExp} pattern */
const find = (path, pattern) => attempt(() => pattern.exec(readFileSync(path, 'utf8'))?.[1]);

/** @param {string} path @param {number} value */
const write = (path, value) => existsSync(path) && attempt(() => writeFileSync(path, String(value)));

/** Returns undefined where the system lacks a file or denies access. @template T @param {() => T} action */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

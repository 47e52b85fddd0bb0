import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { isIgnoredName } from '../../../member/start/directory-names.ts';
import { type Machine, startMasters } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import { WITHOUT_WORKLOADS } from '../lean-masters.ts';

/** The files of a directory, by relative path. */
export type Contents = ReadonlyMap<string, Buffer>;

/** The member checks these itself, and the simulator damages them. */
const OF_MEMBER = /^store\/(?!master)/;

/** Returns the files that a master has written. */
export function readDirectory(root: string): Contents {
  const entries = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const names = entries.map(({ parentPath, name }) => relative(root, join(parentPath, name)));
  const kept = names.filter((name) => !OF_MEMBER.test(name) && !isIgnoredName(name) && !name.endsWith('.tmp'));
  return new Map(kept.sort().map((name) => [name, readFileSync(join(root, name))]));
}

/** Replaces or removes a file. */
export function putFile(root: string, name: string, content: Buffer | undefined): void {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  if (content === undefined) rmSync(path, { force: true });
  else writeFileSync(path, content);
}

/**
 * Founds a cluster, saves the snapshot `before.db`, and then changes every file that can change. Returns the oldest
 * content of each file of the first master.
 */
export async function liveThroughChanges(first: Machine, second: Machine): Promise<Contents> {
  const oldest = new Map<string, Buffer>();
  const remember = (): void => {
    try {
      for (const [name, content] of readDirectory(first.dataDir)) if (!oldest.has(name)) oldest.set(name, content);
    } catch {
      // The master has just renamed a file.
    }
  };
  const policy = join(first.home, 'policy.yaml');
  writeFileSync(policy, 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None }]\n');
  const keelson = (...args: readonly string[]) => output(first.keelson(...args, `--data-dir=${first.dataDir}`));
  const timer = setInterval(remember, 100);
  await startMasters([first], ['--secrets-encryption', WITHOUT_WORKLOADS]).finally(() => clearInterval(timer));
  remember();
  await keelson('snapshot', 'save', 'before.db');
  // A sole master restarts half as many API servers.
  await keelson('config', 'set', `audit-policy-file=${policy}`, 'audit-log-path=-');
  await keelson('certs', 'rotate', '--ca');
  await keelson('certs', 'rotate', '--ca', '--finish', '--allow-lockout');
  const token = /--token (\S+)/.exec(await keelson('token', 'create'))?.[1];
  await second.start(['server', `--join=${first.url}`, `--token=${token}`]);
  return oldest;
}

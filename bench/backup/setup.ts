import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Store } from '../../test/kit/etcd.ts';

export const DEFAULTS = { clusters: 2, turns: 10, seconds: 2, rounds: 3, keys: 1_000_000, changes: 1_000_000 };
export type Sizes = typeof DEFAULTS;

export const QUOTA = `--quota-backend-bytes=${16 * 1024 ** 3}`;
export const PUTS = { path: '/etcdserverpb.KV/Put', connections: 10, clients: 100 } as const;

/** Creates the key of the archives in a folder. */
export const writeKey = (folder: string): Promise<void> =>
  writeFile(join(folder, 'key'), randomBytes(32).toString('hex'));

/** Returns the flags for the encrypted archive `name` in a folder that has the file `key`. */
export function archiveIn(folder: string, name: string): readonly string[] {
  return [`--backup-url=file://${join(folder, name)}`, `--backup-key-file=${join(folder, 'key')}`];
}

/** Returns the sum of a metric without labels over all members. */
export async function metricOf({ clientUrls }: Pick<Store, 'clientUrls'>, name: string): Promise<number> {
  const pages = await Promise.all(clientUrls.map(async (url) => (await fetch(`${url}/metrics`)).text()));
  return sum(pages.map((page) => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(page)?.[1])));
}

export const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);

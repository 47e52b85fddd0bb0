/** Finds stores in a container's volumes that a member's settings miss, so that no empty store serves beside them. */

import { dirname, join } from 'node:path';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';

/** The names that the images, and most compose files, give a data directory inside a volume. */
const USUAL_NAME = /^(data|etcd|.+\.etcd)$/;

interface Search {
  readonly disk: Disk;
  readonly volumes: readonly string[];
  /** Whether a setting names the data directory. Other folders of its volume may then belong to other members. */
  readonly isNamed: boolean;
}

/** Lists the stores above `dataDir`, at the top of each volume, and in a volume's folders that have a usual name. */
export async function findStrayStores(dataDir: string, { disk, volumes, isNamed }: Search): Promise<readonly string[]> {
  const paths = new Set([...ancestorsOf(dataDir), ...volumes]);
  for (const volume of volumes.filter((each) => !(isNamed && dataDir.startsWith(`${each}/`)))) {
    const names = (await ifReadable(disk.list(volume))) ?? [];
    for (const name of names.filter((each) => USUAL_NAME.test(each))) paths.add(join(volume, name));
  }
  paths.delete(dataDir);
  const stores: string[] = [];
  for (const path of paths) {
    const found = await ifReadable(classifyDirectory(disk, { dataDir: path }));
    if (found?.hasEtcd || found?.kind === 'member') stores.push(path);
  }
  return stores;
}

function ancestorsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === '/' ? [] : [parent, ...ancestorsOf(parent)];
}

/** A mounted file, or a volume of another user, is no evidence of a store. */
function ifReadable<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (error instanceof DiskError) return undefined;
    throw error;
  });
}

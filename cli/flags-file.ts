import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** The file beside a link called `kube-apiserver` that has flags for it, one per line. envtest cannot pass them. */
export const flagsFileIn = (folder: string): string => join(folder, 'keelson-flags');

/** Returns the flags of a folder. */
export function readFlagsIn(folder: string): readonly string[] {
  try {
    return readFileSync(flagsFileIn(folder), 'utf8').split(/\r?\n/).filter(Boolean);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** Only a folder can have these two flags. They are not settings, so no other server can be given them. */
export const ALLOW_FAULTS = '--allow-faults';
export const EXIT_WITH_TEST = '--exit-with-test';

/** Returns the flags of a script's folder if the script is a link for a server, and otherwise none. */
export const flagsOfLink = (script: string): readonly string[] =>
  ['etcd', 'kube-apiserver'].includes(basename(script)) ? readFlagsIn(dirname(script)) : [];

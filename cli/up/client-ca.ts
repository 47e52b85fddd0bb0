import { join } from 'node:path';
import { writePrivate } from '../../apiserver/pki/store.ts';
import { readPem } from '../../config/files.ts';

// With --client-ca-file the API servers get a bundle: the kubeconfig's certificate is signed by the cluster's own CA.

interface Options {
  readonly dataDir: string;
  readonly apiServerArgs: readonly string[];
}

const FLAG = '--client-ca-file';

const bundlePath = (dataDir: string): string => join(dataDir, 'pki', 'client-cas.crt');

function givenPath({ apiServerArgs }: Options): string | undefined {
  return apiServerArgs.find((arg) => arg.startsWith(`${FLAG}=`))?.slice(FLAG.length + 1);
}

/** Returns the argument that replaces the user's --client-ca-file, if there is one. */
export function clientCaArgs(options: Options): readonly string[] {
  return givenPath(options) === undefined ? [] : [`${FLAG}=${bundlePath(options.dataDir)}`];
}

/** Writes the bundle that `clientCaArgs` names. Errors: UsageError, disk errors. */
export async function writeClientCas(options: Options, ownCaPem: string): Promise<void> {
  const path = givenPath(options);
  if (path !== undefined) await writePrivate(bundlePath(options.dataDir), `${ownCaPem}\n${readPem(path, FLAG)}`);
}

import { join } from 'node:path';
import { readPem } from '../../config/files.ts';
import type { Settings } from '../../config/settings.ts';
import { writePrivate } from '../../pki/store.ts';

// With --client-ca-file the API servers get a bundle: the kubeconfig's certificate is signed by the cluster's own CA.

interface Options {
  readonly dataDir: string;
  readonly settings: Settings;
}

/** Returns the file that replaces the user's --client-ca-file, if there is one. */
export function clientCaBundle({ dataDir, settings }: Options): string | undefined {
  return settings.get('client-ca-file') === '' ? undefined : join(dataDir, 'pki', 'client-cas.crt');
}

/** Writes that file. Errors: UsageError, disk errors. */
export async function writeClientCas(options: Options, ownCaPem: string): Promise<void> {
  const bundle = clientCaBundle(options);
  if (bundle === undefined) return;
  await writePrivate(bundle, `${ownCaPem}\n${readPem(options.settings.get('client-ca-file'), '--client-ca-file')}`);
}

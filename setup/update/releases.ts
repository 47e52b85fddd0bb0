import { join } from 'node:path';
import { describeUnsupported, isUnsupported } from '../../base/version.ts';
import { UsageError } from '../../config/usage-error.ts';
import { nodeHost } from '../../server/host/node.ts';
import { isOldMaster } from '../../server/master/membership/client.ts';
import { parseJson } from '../../server/master/state/store.ts';
import { readIfAny } from '../read.ts';

interface Neighbors {
  /** The folder of the installed Keelson. */
  readonly home: string;
  /** The API servers of the other masters. Those that are down are not checked. */
  readonly apiUrls: readonly string[];
}

/** Fails if this version cannot replace the installed one, or cannot run beside a master. Errors: UsageError. */
export async function assertSupportedReleases({ home, apiUrls }: Neighbors): Promise<void> {
  const installed = parseJson(readIfAny(join(home, 'package.json')) ?? '') as { version?: string } | undefined;
  const areOld = await Promise.all(apiUrls.map((url) => isOldMaster(nodeHost, url)));
  const [subject] = [
    ...(isUnsupported(installed?.version ?? '') ? ['this machine'] : []),
    ...apiUrls.filter((_, i) => areOld[i]).map((url) => `the master ${url}`),
  ];
  if (subject !== undefined) throw new UsageError(`${describeUnsupported(subject)}. Nothing was changed`);
}

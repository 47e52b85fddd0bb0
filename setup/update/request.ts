import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Given } from '../../config/flag.ts';
import { SETUP_UPDATE_FLAGS } from '../../config/setup-flags.ts';
import { invalidValue, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { joinUrlOf } from '../../server/master/membership/input.ts';
import { type Choices, INSTALLABLE, type PackageFile, type Request, type Update } from '../model.ts';
import { readMachineFlags } from '../node-flags.ts';
import { type RequestSources, readToken } from '../request.ts';

export type UpdateRequest = Request & { readonly update: Update };

/** Parses the command line of `keelson setup update`. Errors: UsageError. */
export async function readUpdate(given: Given, earlier: Choices, read: RequestSources['read']): Promise<UpdateRequest> {
  const flags = parseFlags(SETUP_UPDATE_FLAGS, given);
  const masters = flags.given('masters')?.map(requireUrl);
  if (masters?.length === 0) throw new UsageError('--masters needs at least one address');
  if (flags.get('timeout') <= 0) throw new UsageError('--timeout must be positive');
  const namesVersion = INSTALLABLE.some((name) => flags.has(`${name}-version`));
  if (namesVersion && flags.given('install') === false)
    throw new UsageError('a version cannot be combined with --install=false');
  return {
    ...earlier,
    ...readMachineFlags(flags, earlier),
    installs: flags.given('install') ?? (earlier.installs || namesVersion),
    join: undefined,
    credentials: undefined,
    restore: undefined,
    update: {
      masters,
      token: flags.has('token-file') ? await readToken('worker', flags.get('token-file'), read) : undefined,
      drains: flags.get('drain'),
      allowsDataLoss: flags.get('allow-data-loss'),
      awaitsMasters: flags.get('wait-for-masters'),
      timeoutMs: flags.get('timeout'),
    },
  };
}

/** Returns the file of --package. Errors: UsageError. */
export function readPackageFlag(given: Given): PackageFile | undefined {
  const path = parseFlags(SETUP_UPDATE_FLAGS, given).given('package');
  if (path === undefined) return undefined;
  const format = (['deb', 'rpm', 'tar.gz'] as const).find((each) => path.endsWith(`.${each}`));
  if (format === undefined) throw invalidValue('package', path, 'must end in .deb, .rpm or .tar.gz');
  if (!statSync(path, { throwIfNoEntry: false })?.isFile())
    throw invalidValue('package', path, 'there is no such file');
  return { path: resolve(path), format };
}

function requireUrl(text: string): string {
  const url = joinUrlOf(text);
  if (url === undefined) throw invalidValue('masters', text, 'must be like 10.0.0.1 or 10.0.0.1:6443');
  return url;
}

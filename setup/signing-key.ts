/**
 * Keeps apt's copy of the key that signs Kubernetes' packages valid. All releases share that key. When its life is
 * extended, the repositories of the older ones may keep an expired copy (kubernetes/release, issue 3818).
 */

import { chmod, rm } from 'node:fs/promises';
import { createFailure } from '../config/usage-error.ts';
import { writeAtomically } from './ledger.ts';
import type { KeySource } from './model.ts';
import { type PublicKey, readKey } from './openpgp.ts';
import { DOWNLOADS } from './places.ts';
import { execute, succeeds } from './program.ts';
import { readIfAny } from './read.ts';
import { curl } from './steps.ts';

/** Installs the first valid copy: the repository's own, the installed one, or another repository's. Errors: ExitError. */
export async function installKey({ path, url, otherUrls }: KeySource, scratch = `${DOWNLOADS}/key`): Promise<void> {
  const fetchOther = async (other: string) => ((await succeeds(...curl(other, scratch))) && readIfAny(scratch)) || '';
  try {
    await execute(curl(url, scratch));
    const own = readIfAny(scratch) ?? '';
    const key = readKey(own);
    // apt reports a file that is no key.
    if (key === undefined || key.expiresMs > Date.now()) return await writeAtomically({ path, text: own, mode: 0o644 });
    const isRenewal = (text: string): boolean => {
      const other = readKey(text);
      return other?.id === key.id && other.expiresMs > Date.now();
    };
    const installed = readIfAny(path);
    // apt reads the key as another user, and the administrator may have saved it for root alone.
    if (isRenewal(installed ?? '')) return await chmod(path, 0o644);
    for (const other of otherUrls) {
      const text = await fetchOther(other);
      if (isRenewal(text)) return await writeAtomically({ path, text, mode: 0o644 });
    }
    throw createFailure(
      `the key ${url} expired on ${new Date(key.expiresMs).toISOString().slice(0, 10)}, and no other release has a renewed copy; ` +
        (installed === undefined ? '' : `${path} ${faultOf(installed, key)}; `) +
        `check this machine's clock, save a renewed copy as ${path}, or continue with --install=false`,
    );
  } finally {
    await rm(scratch, { force: true });
  }
}

/** Says why a text is no renewal of a key. */
function faultOf(text: string, key: PublicKey): string {
  const found = readKey(text);
  if (found === undefined) return 'is not an ASCII-armored key, as gpg --export --armor writes it';
  return found.id === key.id ? 'has expired too' : `has another key than ${key.id.toUpperCase()}`;
}

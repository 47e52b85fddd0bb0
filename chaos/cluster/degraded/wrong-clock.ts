import { rename, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import { assert } from '../../../base/assert.ts';
import type { Heal } from '../../../test/kit/machine-faults.ts';
import type { Master } from '../site/masters.ts';

/** Unlike an injected clock, libfaketime also changes the date that OpenSSL checks certificates against. */
export const LIBFAKETIME = process.env['LIBFAKETIME'] ?? `/usr/lib/${machine()}-linux-gnu/faketime/libfaketimeMT.so.1`;

/** Returns the variables of a process whose date `shiftClock` can change through `file`. */
export async function prepareClock(file: string): Promise<NodeJS.ProcessEnv> {
  await writeOffset(file, '+0');
  return {
    LD_PRELOAD: LIBFAKETIME,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    NO_FAKE_STAT: '1',
  };
}

/** Shifts the date of a master's processes by an offset such as `+1d`, within two seconds. */
export async function shiftClock({ env }: Master, offset: string): Promise<Heal> {
  const file = env?.['FAKETIME_TIMESTAMP_FILE'];
  assert(file !== undefined, 'a clock fault needs a prepared clock');
  await writeOffset(file, offset);
  return () => writeOffset(file, '+0');
}

async function writeOffset(file: string, offset: string): Promise<void> {
  await writeFile(`${file}.new`, `${offset}\n`);
  await rename(`${file}.new`, file);
}

import { relative, resolve } from 'node:path';
import type { Finding } from './finding.ts';

/**
 * Returns the workflow command with which GitHub Actions shows a finding's text at its line: an error for a failure,
 * and a warning otherwise. `root` is the folder of the repository.
 */
export function annotation({ test, cause, faults }: Finding, text: string, root: string): string {
  const fault = faults.findLast(({ site }) => site !== '');
  const [, path = '', line] = /^(.*):(\d+)$/s.exec(fault?.caller ?? fault?.site ?? '') ?? [];
  const file = relative(root, resolve(path));
  const place = line === undefined || file.startsWith('../') ? {} : { file, line };
  const properties = Object.entries({ ...place, title: `keelson chaos test: ${test.name}` });
  const list = properties.map(([name, value]) => `${name}=${escaped(value, /[%\r\n:,]/g)}`).join(',');
  return `::${cause === 'fault' ? 'error' : 'warning'} ${list}::${escaped(text, /[%\r\n]/g)}`;
}

const escaped = (text: string, special: RegExp): string => text.replace(special, encodeURIComponent);

import { relative, resolve } from 'node:path';
import { describeFinding, type SavedFinding } from './text.ts';

/**
 * Returns the workflow command with which GitHub Actions shows a finding at its line: an error for a failure, and a
 * warning otherwise. `root` is the folder of the repository.
 */
export function annotation(finding: SavedFinding, root: string): string {
  const fault = finding.faults.findLast(({ site }) => site !== '');
  const [, path = '', line] = /^(.*):(\d+)$/s.exec(fault?.caller ?? fault?.site ?? '') ?? [];
  const file = relative(root, resolve(path));
  const place = line === undefined || file.startsWith('../') ? {} : { file, line };
  const properties = Object.entries({ ...place, title: `keelson chaos test: ${finding.test}` });
  const list = properties.map(([name, value]) => `${name}=${escaped(value, /[%\r\n:,]/g)}`).join(',');
  const message = escaped(describeFinding(finding).join('\n').trim(), /[%\r\n]/g);
  return `::${finding.cause === 'fault' ? 'error' : 'warning'} ${list}::${message}`;
}

const escaped = (text: string, special: RegExp): string => text.replace(special, encodeURIComponent);

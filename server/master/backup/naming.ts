/** The two settings that name an archive. */

import { type ArchiveKey, parseKeyFile } from '../../../backup/format/keys.ts';
import { utf8Bytes } from '../../../base/bytes.ts';
import { printable } from '../../../base/printable.ts';
import { textIn, type Values } from '../state/settings/values.ts';

/** Returns the archive's URL, or '' if the backup is off. */
export const urlIn = (values: Values): string => textIn(values, 'backup-url');

/** Returns the archive's keys. An invalid file has none. */
export function keysIn({ 'backup-key-file': files }: Values): readonly ArchiveKey[] {
  const parsed = parseKeyFile(utf8Bytes((typeof files === 'object' && files[0]?.content) || ''));
  return 'keys' in parsed ? parsed.keys : [];
}

/** Returns the settings of the archive with a URL and keys. */
export function withKeys(url: string, keys: readonly ArchiveKey[]): Values {
  const content = [...new Set(keys.map(({ secret }) => Buffer.from(secret).toString('hex')))].join('\n');
  return { 'backup-url': url, ...(content !== '' && { 'backup-key-file': [{ content }] }) };
}

/** Returns the URL for a message. Its query may have a credential, so only the server is kept of that. */
export function nameArchive(values: Values): string {
  const [place = '', query] = urlIn(values).split(/\?(.*)/s);
  const endpoint = new URLSearchParams(query).get('endpoint') ?? '';
  return printable(URL.canParse(endpoint) ? `${place}?endpoint=${new URL(endpoint).origin}` : place);
}

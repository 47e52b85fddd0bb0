import { isIPv6 } from 'node:net';
import { readText } from '../../../config/files.ts';
import { urlFault, withoutSlash } from '../../../config/flag.ts';
import type { Settings } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { Host } from '../../host/host.ts';
import { hasStore, pathsOf } from '../state/directory.ts';
import { type JoinToken, parseToken, requireToken } from '../state/token.ts';
import { hasTokenPrefix, type PresharedToken, parsePresharedToken } from './preshared-token.ts';

/** The settings with which a master finds its cluster. It has at most one kind of token. */
export interface JoinInput {
  readonly urls: readonly string[];
  readonly token?: JoinToken | undefined;
  readonly preshared?: PresharedToken;
}

/** Reads --join and the token. A master that `hasStarted` before needs neither to be usable. Errors: UsageError. */
export function readJoinInput(
  settings: Settings,
  { host, hasStarted }: { readonly host: Host; readonly hasStarted: boolean },
): JoinInput {
  assertCompatible(settings);
  const urls = [
    ...new Set(settings.get('join').flatMap((text) => joinUrlOf(text) ?? (hasStarted ? [] : rejectUrl(text)))),
  ];
  if (settings.has('join') && urls.length === 0 && !hasStarted) rejectUrl('');
  const flag = (['token', 'token-file'] as const).find((name) => settings.has(name));
  const file = settings.given('token-file');
  if (flag && !hasStarted && !settings.has('join') && !settings.get('init') && !settings.has('restore'))
    throw new UsageError(`--${flag} needs --join or --init`);
  if (hasStarted && file !== undefined && !host.files.exists(file)) return { urls };
  const text =
    file === undefined
      ? (settings.given('token') ?? host.environment['KEELSON_TOKEN'] ?? '')
      : readText(file, '--token-file', host.files);
  const source = file === undefined ? (flag ? '--token' : 'KEELSON_TOKEN') : `--token-file: ${file}`;
  if (!flag && text === '') return { urls };
  // A stray variable, or a placeholder that is left after a join, must not become a credential.
  const mayBeStray = settings.has('join') ? hasStarted && urls.length <= 1 : !flag;
  const preshared = mayBeStray && !hasTokenPrefix(text) ? undefined : parsePresharedToken(text, source, host);
  if (preshared !== undefined) return { urls, preshared };
  if (!settings.has('join')) {
    if (flag) throw new UsageError(`--${flag} needs --join, or a token from keelson token generate`);
    return { urls };
  }
  return { urls, token: hasStarted ? parseToken(text) : requireToken(text, source) };
}

function assertCompatible(settings: Settings): void {
  if (settings.has('token') && settings.has('token-file'))
    throw new UsageError('--token and --token-file exclude each other');
  if (!settings.has('join')) return;
  // One machine may restore while it keeps the file that all masters share.
  const { kind, place } = settings.sourceOf('join');
  const where = place === undefined ? '' : ` (${place})`;
  const overridesFile = (name: 'init' | 'restore'): boolean =>
    settings.sourceOf(name).kind === 'flag' && kind === 'file';
  if (settings.get('init') && !(overridesFile('init') && hasStore(pathsOf(settings.get('data-dir'), settings.files))))
    throw new UsageError(`--init and --join exclude each other${where}`);
  if (settings.has('restore') && !overridesFile('restore'))
    throw new UsageError(`--restore and --join exclude each other${where}`);
}

/** Returns the URL of an entry of --join. Errors: UsageError. */
export const requireJoinUrl = (entry: string): string => joinUrlOf(entry) ?? rejectUrl(entry);

/** Returns the URL of a master's API for an address, or undefined if that is malformed. */
export function joinUrlOf(entry: string): string | undefined {
  const text = isIPv6(entry) ? `[${entry}]` : withoutSlash(entry);
  const withScheme = text.includes('://') ? text : `https://${text}`;
  const url = /:\d+$/.test(withScheme) ? withScheme : `${withScheme}:6443`;
  return url.startsWith('https://') && urlFault(url) === undefined ? url : undefined;
}

function rejectUrl(text: string): never {
  throw new UsageError(`invalid value "${text}" for --join: must be like https://10.0.0.1:6443`, 'join');
}

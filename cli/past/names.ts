import { UsageError } from '../../config/usage-error.ts';

/** Splits `KIND/NAME`, `KIND NAME` or `KIND`. Errors: UsageError. */
export function splitName(words: readonly string[]): { readonly kind: string; readonly name: string | undefined } {
  const parts = words.flatMap((word) => word.split('/'));
  const [kind, name] = parts;
  if (words.length > 1 && words.every((word) => word.includes('/')))
    throw new UsageError('name one object; to select several, use --selector');
  if (kind === undefined || parts.length > 2 || parts.includes(''))
    throw new UsageError(`expected KIND/NAME, such as deployment/web, not "${words.join(' ')}"`);
  return { kind, name };
}

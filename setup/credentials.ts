import { UsageError } from '../config/usage-error.ts';
import type { Texts } from './model.ts';

const NAME = /^(?:AWS_[A-Z0-9_]+|(?:HTTPS?|NO)_PROXY|(?:https?|no)_proxy)$/;
const WORD = /#.*|export\s|(\w+)=(?:'([^'\n]*)'|"([^"'\\\n]*)"|([^\s'"]*))(?=\s|$)|(\S+)/g;

/** Parses words or lines of the form NAME=VALUE. Errors: UsageError, which quotes nothing of the text. */
export function parseCredentials(text: string): Texts {
  const isForeign = ([, name, , , , other]: RegExpMatchArray) => other !== undefined || !NAME.test(name ?? 'NO_PROXY');
  const variables = credentialsIn(text);
  if (Object.keys(variables).length > 0 && ![...text.matchAll(WORD)].some(isForeign)) return variables;
  throw new UsageError('--backup-credentials-file must have only variables of AWS or of a proxy, as NAME=VALUE');
}

/** Returns the variables for S3 in a file that may also have others. */
export const credentialsIn = (text: string): Texts =>
  Object.fromEntries(
    [...text.matchAll(WORD)].flatMap(([, name = '', single, double, plain = '']) =>
      NAME.test(name) ? [[name, single ?? double ?? plain]] : [],
    ),
  );

/** Returns the variables as an environment file of systemd. */
export const formatCredentials = (variables: Texts): string =>
  Object.entries(variables)
    .map(([name, value]) => `${name}='${value}'\n`)
    .join('');

import { credentialsIn } from './credentials.ts';
import type { Texts } from './model.ts';
import { readIfAny } from './read.ts';

/** Returns the machine's variables for a proxy, in upper case. sudo and cloud-init may not load /etc/environment. */
export function readProxy(): Texts {
  const file = credentialsIn(readIfAny('/etc/environment') ?? '');
  const found = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].flatMap((name) => {
    const value = process.env[name] ?? process.env[name.toLowerCase()] ?? file[name] ?? file[name.toLowerCase()];
    return value ? [[name, value.replaceAll("'", '%27')]] : [];
  });
  return Object.fromEntries(found);
}

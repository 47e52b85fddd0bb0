import type { Credentials, WebhookCredentials } from '../configuration/settings.ts';

/**
 * Returns the credentials to present to a webhook. The users of the configuration are named after servers, as
 * `host:port`, `host` (port 443), `*.domain` or `*`; the user of the current context is the fallback. `target` is
 * `host:port`. Source: apiserver pkg/util/webhook defaultAuthenticationInfoResolver.
 */
export function credentialsFor({ users, current }: WebhookCredentials, target: string): Credentials {
  const host = target.endsWith(':443') ? [target.slice(0, -':443'.length)] : [];
  const names = [...[target, ...host].flatMap((name) => [name, ...domainsOf(name)]), '*', current ?? ''];
  const found = names.find((name) => Object.hasOwn(users, name));
  return (found === undefined ? undefined : users[found]) ?? {};
}

/** Returns the wildcard domains of a host: `*.b.c` and `*.c` for `a.b.c`. */
function domainsOf(name: string): readonly string[] {
  const parts = name.split('.');
  return parts.slice(1).map((_, i) => `*.${parts.slice(i + 1).join('.')}`);
}

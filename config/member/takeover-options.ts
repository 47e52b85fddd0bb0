import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { MemberConfig } from '../../member/config.ts';
import { readClientTls, readText } from '../files.ts';
import type { Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

const TLS = { ca: 'takeover-cacert', cert: 'takeover-cert', key: 'takeover-key' } as const;

/** Returns how to reach the etcd that a member takes over from, if any. Errors: UsageError. */
export function takeoverOptions(settings: Settings, config: MemberConfig): KvClientOptions | undefined {
  const endpoints = settings.get('takeover-endpoints');
  if (endpoints.length === 0) {
    const stray = [...Object.values(TLS), 'takeover-user-file' as const].find((name) => settings.has(name));
    if (stray !== undefined) throw new UsageError(`--${stray} needs --takeover-endpoints`, stray);
    return undefined;
  }
  if (settings.has(TLS.cert) !== settings.has(TLS.key))
    throw new UsageError('--takeover-cert and --takeover-key must be specified together', TLS.cert);
  const isFounder = config.initialClusterState === 'new' && !existsSync(join(config.dataDir, 'FORMAT'));
  if (isFounder && config.initialCluster.length > 1)
    throw new UsageError(
      '--initial-cluster: a takeover begins with one member; add the others with etcdctl member add',
      'initial-cluster',
    );
  const tls = readClientTls(settings, TLS);
  return {
    endpoints,
    ...(Object.keys(tls).length > 0 && { tls }),
    ...(settings.has('takeover-user-file') && { user: readUser(settings.get('takeover-user-file')) }),
  };
}

function readUser(path: string): NonNullable<KvClientOptions['user']> {
  const [, username, password] = /^([^:\n]+):(.*)[\r\n]*$/.exec(readText(path, '--takeover-user-file')) ?? [];
  if (username === undefined || password === undefined)
    throw new UsageError(`--takeover-user-file: ${path} must have one line, NAME:PASSWORD`, 'takeover-user-file');
  return { username, password };
}

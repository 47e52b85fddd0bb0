import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { client } from '../test/kit/cluster.ts';

/**
 * Installs the real clients that the acceptance tests use, and exports their locations. Throws an error with a remedy
 * on failure. A given etcd stays, and is enough unless the caller `needsAll`.
 */
export function installClients({ needsAll = false } = {}): void {
  if (process.env[needsAll ? 'KEELSON_TEST_CLIENTS' : 'KEELSON_TEST_ETCD'] !== undefined) return;
  const clients = spawnSync('bash', [join('test', 'conformance', 'clients.sh'), '--env'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  for (const line of clients.status === 0 ? clients.stdout.trim().split('\n') : []) {
    const [name, value] = line.split('=');
    if (name !== undefined && value !== undefined) process.env[name] ??= value;
  }
  client('ETCD');
}

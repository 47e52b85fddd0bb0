// A cache that is bounded by the number of its entries can keep any amount of a client's text. This finds eviction code
// outside of base/bounded-map.ts: only the files here may have it.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const MODULES = [
  'apiserver',
  'console',
  'fault-injection',
  'history',
  'io',
  'member',
  'net',
  'pki',
  'rpc',
  'server',
  'workloads',
];

const EVICTS_BY_COUNT = {
  'apiserver/controller-runner/process/suspects.ts': 'tasks, which go when their objects change',
  'apiserver/errors.ts': 'the values of one request',
  'apiserver/http/address-queue.ts': 'new connections, which have a deadline',
  'net/http2/stream-table.ts': 'stream IDs',
  'fault-injection/record.ts': 'requests with shortened texts',
  'io/node/tls/server.ts': 'handshakes, which have a deadline',
  'member/auth/simple-tokens.ts': 'digests and the names of existing users, in the order of their expiry',
  'member/peers/peers.ts': 'member IDs',
  'member/background/auto-compactor.ts': 'revisions',
  'server/master/backup/local-snapshots.ts': 'folders on disk, which also have a bound in bytes',
};

const EVICTION = /\.size >=?[^;{}]*\)\s*\{?\s*[\w.#]+\.(?:clear|delete)\(|const \[oldest\b|\.keys\(\)\.next\(\)/;

/** Returns one line for each file that evicts entries without a reason in the table. @param {string} root */
export function checkCaches(root) {
  return MODULES.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true }).map((path) => `${folder}/${path}`),
  )
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.ts') && !(path in EVICTS_BY_COUNT))
    .filter((path) => EVICTION.test(readFileSync(join(root, path), 'utf8')))
    .map(
      (path) =>
        `${path}: evicts entries by their number. Use base/bounded-map.ts, or give the reason in tools/caches.mjs`,
    );
}

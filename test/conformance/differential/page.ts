import { AREAS, DIFFERENCES } from './differences.ts';

const HEAD = `# Differences from etcd

This page lists the details in which Keelson's responses and metrics differ from etcd's. Other pages describe the larger
differences: [features and operation](migrating.md), [the quota and defragmentation](members.md#space), and
[TLS and requests from web pages](tls.md).

This page is generated (\`KEELSON_REWRITE=1 npm test -- rpc/differences\`); do not edit it.

## Responses

Most differences concern invalid requests. Where etcd 3.5 differs from later releases, Keelson follows the later ones.
The table comes from [a comparison with etcd 3.5.16](../../contributing/differences.md#from-etcd). It omits
authentication and the JSON gateway.

| area | etcd | Keelson |
|---|---|---|
`;

const TAIL = `
These differences are not part of that comparison:

- One watch response can have the events of several revisions, even if the watcher keeps up.
- In the election API, Keelson fails a \`Campaign\` whose lease ends while it waits. In etcd, that call succeeds.
- A put with \`ignore_value\` fails with \`etcdserver: key not found\` if its transaction has deleted the key. etcd
  exits.

## Metrics that Keelson does not have

| subject | metrics of etcd |
|---|---|
| the Go runtime; Keelson has \`nodejs_*\` instead | \`go_*\`, \`etcd_server_go_version\`, \`promhttp_*\` |
| the v2 store and the gRPC proxy | \`etcd_debugging_store_*\`, and those of the proxy |
| bbolt | \`etcd_debugging_disk_backend_commit_*\`, \`etcd_mvcc_db_open_read_transactions\`, and those of defragmentation |
| snapshot files | \`etcd_snap_*\`, \`etcd_debugging_snap_*\` |
| compaction pauses and hashes | \`etcd_debugging_mvcc_*_compaction_*\`, \`etcd_mvcc_hash_*\` |
| log writes, apart from the fsync | \`etcd_disk_wal_write_*\` |
| apply and heartbeats | \`etcd_server_apply_duration_seconds\`, \`etcd_server_slow_apply_total\`, \`etcd_server_heartbeat_send_failures_total\` |
| requests by type, and the loop that sends watch events (3.7) | \`etcd_server_request_duration_seconds\`, \`etcd_debugging_server_watch_send_loop_*\` |

Use \`process_open_fds\` and \`process_max_fds\` in place of \`os_fd_*\`. \`grpc_server_handling_seconds\`, which etcd has
only with \`--metrics extensive\`, is always present, and replaces \`etcd_server_request_duration_seconds\`.
`;

/** The page of all differences, as Markdown. */
export function differencesPage(): string {
  const rows = AREAS.flatMap((area) => DIFFERENCES.filter((difference) => difference.area === area));
  return HEAD + rows.map(({ area, etcd, keelson }) => `| ${area} | ${etcd} | ${keelson} |\n`).join('') + TAIL;
}

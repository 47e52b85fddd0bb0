import { AREAS, DIFFERENCES } from './differences.ts';

const HEAD = `# Differences from etcd

This reference lists the responses and metrics in which Keelson differs from etcd. To decide on a migration, begin with
[Before you replace etcd](migrating.md).

This page is generated (\`KEELSON_REWRITE=1 npm test -- rpc/differences\`); do not edit it.

\`npm run acceptance -- conformance/differential\` sends the same requests to a real etcd (Debian's 3.5.16) and to
Keelson, and compares the status code, message and every field. About 600 requests are fixed,
including malformed ones and membership changes in a cluster of three. Another 900 are random
(\`KEELSON_SEED=7,8,9\` selects others). The test fails on a difference that is not listed here, and on a listed one that
it does not find.

It does not compare:

- the values of generated ids, terms, log indexes and sizes on disk, only their presence;
- the order of a lease's keys (etcd's is that of a Go map) and of members;
- the number of revisions in one watch response. etcd sends one per response to watchers that keep up and many to those
  that do not; Keelson sends a batch of writes together. In both, each event has its revision.
`;

const TAIL = `
## Covered by other tests

| | etcd | Keelson | details in the source |
|---|---|---|---|
| Authentication | 3.5 differs from later releases | behaves like etcd 3.6 and 3.7 | \`test/conformance/auth-steps.ts\` lists the differences |
| JSON gateway | 3.5 differs from later releases | behaves like etcd 3.6 and later; errors also have the fields of 3.5 | \`rpc/README.md\` lists the differences; \`test/conformance/on-etcd/gateway.test.ts\` compares |
| Locks that wait | a campaign whose lease ended while it waited is reported as the leader | it is rejected | \`rpc/README.md\`; \`test/rpc/concurrency.test.ts\` |
| Metrics | | the metrics that etcd's mixin and its guide use, with the same types and labels | \`test/conformance/metrics.test.ts\` compares |
| A put with \`ignore_value\` on a key that the same transaction has deleted | the member exits | \`etcdserver: key not found\` | \`storage/mvcc/txn.ts\` |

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

Use \`process_open_fds\` and \`process_max_fds\` in place of \`os_fd_*\`. \`grpc_server_handling_seconds\`, which etcd has only
with \`--metrics extensive\`, is always present, and replaces \`etcd_server_request_duration_seconds\`.
`;

/** The page of all differences, as Markdown. */
export function differencesPage(): string {
  const parts = AREAS.map((area) => {
    const rows = DIFFERENCES.filter((difference) => difference.area === area);
    if (rows.length === 0) return '';
    const lines = rows.map(({ id, etcd, keelson, why }) => `| ${id} | ${etcd} | ${keelson} | ${why} |`);
    return `\n## ${area}\n\n| | etcd | Keelson | why |\n|---|---|---|---|\n${lines.join('\n')}\n`;
  });
  return HEAD + parts.join('') + TAIL;
}

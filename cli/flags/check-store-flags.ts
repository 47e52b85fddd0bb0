import type { Flag } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';

/** The flags of `keelson check-store`: etcdctl's for the connection, kube-apiserver's for the data. */
export const CHECK_STORE_FLAGS: readonly Flag[] = [
  {
    name: 'endpoints',
    value: 'URLS',
    help: 'client URLs of a running etcd or Keelson cluster (default: ETCDCTL_ENDPOINTS)',
  },
  { name: 'snapshot', value: 'FILE', help: 'snapshot file to check instead of a running store' },
  ...SAVE_FLAGS.filter(({ name }) => name !== 'endpoints'),
  { name: 'timeout', value: 'DURATION', help: 'timeout for each read', default: '30s' },
  { name: 'etcd-prefix', value: 'PREFIX', help: 'key prefix that the API servers use', default: '/registry' },
  { name: 'encryption-provider-config', value: 'FILE', help: "the API servers' EncryptionConfiguration" },
];

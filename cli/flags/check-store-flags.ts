import type { Flag } from './flag.ts';
import { SAVE_FLAGS } from './snapshot-flags.ts';

/** The flags of `keelson check-store`: etcdctl's for the connection, kube-apiserver's for the data. */
export const CHECK_STORE_FLAGS: readonly Flag[] = [
  {
    name: 'endpoints',
    value: 'URLS',
    help: 'members of a running store, etcd or Keelson (default: ETCDCTL_ENDPOINTS)',
  },
  { name: 'snapshot', value: 'FILE', help: 'a snapshot file to check instead' },
  ...SAVE_FLAGS.filter(({ name }) => name !== 'endpoints'),
  { name: 'timeout', value: 'DURATION', help: 'how long each read may take', default: '30s' },
  { name: 'etcd-prefix', value: 'PREFIX', help: "the API servers' prefix of all keys", default: '/registry' },
  { name: 'encryption-provider-config', value: 'FILE', help: "the API servers' EncryptionConfiguration" },
];

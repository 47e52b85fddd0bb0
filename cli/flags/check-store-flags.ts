import { CREDENTIAL_FLAGS } from '../../config/snapshot-flags.ts';
import { SOURCE_RELEASE_ROW } from '../../config/table/release.ts';

/** The flags that say how API servers stored their objects. */
export const STORED_DATA_FLAGS = {
  'data-dir': {
    type: 'directory',
    help: "the master whose settings and keys are the defaults (default: this machine's master)",
  },
  'etcd-prefix': { type: 'text', value: 'PREFIX', help: 'key prefix that the API servers use', default: '/registry' },
  'encryption-provider-config': { type: 'file', help: "the API servers' EncryptionConfiguration" },
} as const;

/** The flags of `keelson check-store`: etcdctl's for the connection, kube-apiserver's for the data. */
export const CHECK_STORE_FLAGS = {
  endpoints: {
    type: 'list',
    value: 'URLS',
    help: 'client URLs of a running etcd or Keelson cluster (default: ETCDCTL_ENDPOINTS, then those of the master)',
  },
  snapshot: { type: 'file', help: 'snapshot file to check instead of a running store' },
  ...CREDENTIAL_FLAGS,
  timeout: { type: 'duration', help: 'timeout for each read', default: '30s' },
  ...STORED_DATA_FLAGS,
  'emulated-version': SOURCE_RELEASE_ROW,
} as const;

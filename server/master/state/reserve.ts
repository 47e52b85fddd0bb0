import { REPORT_PREFIXES } from '../../../apiserver/store/server-report.ts';
import { storePrefix } from '../../../config/apiserver/store-options.ts';
import type { Settings } from '../../../config/settings.ts';
import type { ReserveConfig } from '../../../member/config.ts';
import { MASTER_LIMITS } from './limits.ts';
import { MASTERS_PREFIX } from './records.ts';

/** The ConfigMaps that publish the CAs and the nodes' tokens. Withdrawing either must update them. */
const PUBLISHED = ['kube-public/cluster-info', 'kube-system/extension-apiserver-authentication'];

/** Returns the writes that a master's member accepts on a full store. Errors: UsageError. */
export function masterReserve(settings: Settings): ReserveConfig {
  const prefix = storePrefix(settings.get('etcd-prefix'));
  // The masters' records, and those of their API servers: the leadership of the controllers, and reports.
  const folders = [MASTERS_PREFIX, `/keelson${prefix}/`, ...REPORT_PREFIXES];
  const keys = PUBLISHED.map((name) => `${prefix}/configmaps/${name}`);
  return {
    coversKey: (key) => folders.some((folder) => key.startsWith(folder)) || keys.includes(key),
    maxLeaseSeconds: MASTER_LIMITS.joinMs / 1000,
    sizeBytes: MASTER_LIMITS.reserveBytes,
  };
}

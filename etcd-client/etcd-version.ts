/**
 * The etcd version whose behaviour this store implements and reports to clients (Status, /version). Clients such as
 * kube-apiserver and etcdctl enable features based on it, so raise it only together with that release's behaviour. The
 * differences from etcd 3.7 are in docs/replacing/etcd-differences.md.
 */
export const ETCD_SERVER_VERSION = '3.7.1';

/** The cluster version that all members report. */
export const ETCD_CLUSTER_VERSION = '3.7.0';

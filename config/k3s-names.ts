/** Settings of k3s that have another name here. */
export const K3S_NAMES: ReadonlyMap<string, string> = new Map([
  ['cluster-init', 'init'],
  ['config', 'config-file'],
  ['server', 'join'],
  ['service-cidr', 'service-cluster-ip-range'],
]);

/** The add-ons of a new cluster that has a Pod network. */
export const DEFAULT_ADDONS = ['coredns', 'kube-proxy'] as const;
/** The names in `--addons`. */
export const ADDONS = [...DEFAULT_ADDONS, 'flannel', 'kube-router'] as const;
export type AddonName = (typeof ADDONS)[number];

/** The settings of the add-ons in a cluster of masters. */
export interface AddonSettings {
  /** The add-ons to install. The others are removed. Undefined if Keelson manages none. */
  readonly enabled: readonly AddonName[] | undefined;
  /** '' stands for the default, so that a new default changes no installed add-on. */
  readonly images: Readonly<Record<AddonName | 'flannel-cni-plugin', string>>;
  /** The Pod network, as CIDRs separated by a comma. */
  readonly clusterCidr: string;
  /** The range of the Services, in the same form. */
  readonly serviceCidr: string;
  /** The range of their node ports, as FIRST-LAST. */
  readonly nodePorts: string;
  /** The address of the DNS Service. */
  readonly dnsIp: string;
  /** The further names and addresses in the API's certificate, which include those of a load balancer. */
  readonly apiHosts: readonly string[];
}

/** The names in `--addons`. */
export const ADDONS = ['coredns', 'kube-proxy'] as const;
export type AddonName = (typeof ADDONS)[number];

/** The settings of a cluster whose add-ons Keelson manages. */
export interface AddonSettings {
  /** The add-ons to install. The others are removed. */
  readonly enabled: readonly AddonName[];
  /** '' stands for the default, so that a new default changes no installed add-on. */
  readonly images: Readonly<Record<AddonName, string>>;
  /** The Pod network, as CIDRs separated by a comma. */
  readonly clusterCidr: string;
  /** The address of the DNS Service. */
  readonly dnsIp: string;
}

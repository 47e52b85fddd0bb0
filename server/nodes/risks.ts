/** The risks that `keelson setup` finds on a machine, as `keelson status` reports them. */
export const RISKS = {
  ContainerEscape: {
    problem: 'containers can escape from runc',
    remedy: 'run sudo keelson setup update --install',
  },
  UnencryptedPodTraffic: {
    problem: "the Pods' traffic uses a public address without encryption",
    remedy: 'move to a private address (docs/operating/masters.md#moving-to-new-addresses)',
  },
} as const;

export type Risk = keyof typeof RISKS;

/** The annotations through which the binder, the scheduler and CSI drivers cooperate. */

/** Marks a claim that has been bound. It never gets another volume. */
export const COMPLETED = 'pv.kubernetes.io/bind-completed';
/** Marks a claim or volume whose counterpart was not chosen by a user. */
export const BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
/** Assigns a claim to a provisioner. */
export const PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
/** The same for older provisioners. */
export const BETA_PROVISIONER = 'volume.beta.kubernetes.io/storage-provisioner';
/** The provisioner that created a volume, and deletes it. */
export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
/** The CSI driver that acts for the in-tree provisioner of a claim or volume. */
export const MIGRATED_TO = 'pv.kubernetes.io/migrated-to';
/** The node that the scheduler chose, for which the volume is provisioned. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
/** The CSI driver that expands a claim's in-tree volume. */
export const RESIZER = 'volume.kubernetes.io/storage-resizer';
/** The size of the file system on a volume whose device has grown. */
export const PRE_RESIZE_CAPACITY = 'volume.alpha.kubernetes.io/pre-resize-capacity';

/** The member state that the RPC layer needs synchronously. */
export interface MemberView {
  hasLeader(): boolean;
  isLearner(): boolean;
}

/** The view for a server in front of a remote cluster, whose members perform the checks themselves. */
export const REMOTE_MEMBER: MemberView = { hasLeader: () => true, isLearner: () => false };

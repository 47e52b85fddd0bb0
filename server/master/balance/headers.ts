/**
 * The headers with which a master's `/readyz` informs balancers. Anonymous users can read them, so they hold opaque
 * IDs in hexadecimal, and no names or addresses.
 */
export const READINESS_HEADERS = {
  /** The master's own member. */
  member: 'keelson-member',
  /** The members from which the store's leader hears nothing, separated by commas. Only its own master sends it. */
  silent: 'keelson-silent',
} as const;

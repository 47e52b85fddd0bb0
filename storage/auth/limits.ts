/** Limits on users and roles. They affect the result of an entry, so they must be the same on every member. */
export const AUTH_LIMITS = {
  /**
   * Maximum users, roles, and permissions per role; more fail with AUTH_INVALID_MANAGEMENT. etcd has no such limits.
   */
  maxUsers: 100_000,
  maxRoles: 100_000,
  maxPermissionsOfRole: 10_000,
} as const;

/** The reason why a Pod's claims are not allocated on a node. */
export interface Rejection {
  /**
   * - `unfit`: the node has no devices that satisfy the claims.
   * - `elsewhere`: a claim has devices that the node cannot use.
   * - `exhausted`: the search reached a limit, so it is unknown whether the claims fit.
   * - `error`: a claim, class or device is faulty, which ends the attempt on all nodes.
   */
  readonly type: 'unfit' | 'elsewhere' | 'exhausted' | 'error';
  readonly message: string;
}

export const NO_FIT: Rejection = { type: 'unfit', message: 'cannot allocate all claims' };
export const ELSEWHERE: Rejection = { type: 'elsewhere', message: 'resourceclaim not available on the node' };

/** Returns a rejection that ends the attempt on all nodes. */
export const allocationError = (message: string): Rejection => ({ type: 'error', message });

/** Returns a rejection that holds until the claims, the devices or the node change. */
export const unfit = (message: string): Rejection => ({ type: 'unfit', message });

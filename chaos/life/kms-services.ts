/** A key of a KMS. Those of different services may have the same ID. */
export interface KmsKey {
  readonly id: string;
  readonly secret: string;
}

/** The key management services of a lab, as each machine's plugins reach them. */
export class KmsServices {
  /** The keys of each service by name, the current one first. A service that is absent never returns. */
  readonly keys = new Map<string, readonly KmsKey[]>();
  /** What the plugins at an address have instead, until the faults end. Without keys, they are down. */
  readonly faults = new Map<string, (keys: readonly KmsKey[]) => readonly KmsKey[]>();
  /** Whether a service or a key has been lost for good. Otherwise, nothing may be given up. */
  hasLoss = false;
  /** The Secrets that Keelson has listed as the cost of a loss. */
  readonly givenUp = new Set<string>();

  /** Returns the keys of a machine's plugin. */
  keysAt(service: string, address: string): readonly KmsKey[] {
    const keys = this.keys.get(service);
    return keys === undefined ? [] : (this.faults.get(address)?.(keys) ?? keys);
  }
}

import { createPublicKey, X509Certificate } from 'node:crypto';
import { basename } from 'node:path';
import { pemBlocks } from '../../../base/pem.ts';
import type { Disk } from '../../../io/interfaces.ts';
import type { Authorities } from '../../../server/master/state/keys/authorities.ts';
import { type Leaf, readPair } from '../../../server/master/state/keys/leaves.ts';
import type { KeyUse } from '../../checkers/masters.ts';

/** The keys that a master has loaded. */
export interface Credentials extends KeyUse {
  readonly authorities: Authorities;
}

/** Names keys in the order of their appearance, because their bytes differ between the runs of a seed. */
export class KeyNames {
  readonly #seen = new Map<string, string[]>();

  nameOf(kind: string, material: string): string {
    const seen = this.#seen.get(kind) ?? [];
    if (!seen.includes(material.trim())) seen.push(material.trim());
    this.#seen.set(kind, seen);
    return `${kind}#${seen.indexOf(material.trim()) + 1}`;
  }

  /** Returns the keys that have signed a master's certificates and sign its tokens, and the keys that it trusts. */
  async describe(
    authorities: Authorities,
    { leaves, disk }: { readonly leaves: readonly Leaf[]; readonly disk: Disk },
  ): Promise<KeyUse> {
    const split = (bundle: string): readonly string[] => pemBlocks(bundle).map(({ pem }) => pem);
    const accepts = split(authorities['sa.pub']).map((pem) => this.nameOf('sa', pem));
    const signer = createPublicKey(authorities['sa.key']).export({ type: 'spki', format: 'pem' });
    const uses = [this.nameOf('sa', signer.toString())];
    for (const { path, caPath } of leaves) {
      const kind = basename(caPath);
      const trusted = split((await readPair(caPath, disk)).certificatePem);
      accepts.push(...trusted.map((pem) => this.nameOf(kind, pem)));
      const leaf = new X509Certificate((await readPair(path, disk)).certificatePem);
      const issuer = trusted.find((pem) => leaf.verify(new X509Certificate(pem).publicKey));
      uses.push(issuer === undefined ? `an unknown ${kind}` : this.nameOf(kind, issuer));
    }
    return { uses, accepts };
  }
}

/** Reports whether a handshake with certificates on both sides succeeds. */
export const canShakeHands = (one: KeyUse | undefined, other: KeyUse | undefined): boolean =>
  one !== undefined &&
  other !== undefined &&
  one.uses.every((key) => other.accepts.includes(key)) &&
  other.uses.every((key) => one.accepts.includes(key));

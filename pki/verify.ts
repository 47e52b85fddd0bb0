/** Checks of stored keys and certificates for damage. No result quotes a file. */
import { createPrivateKey, createPublicKey, hash, type KeyObject, sign, verify } from 'node:crypto';
import { BoundedMap } from '../base/bounded-map.ts';
import { pemBlocks } from '../base/pem.ts';
import type { KeyPair } from './certificate.ts';
import { PKI_LIMITS } from './limits.ts';
import { certificatesIn } from './root-ca.ts';

const PROBE = Buffer.from('keelson key check');

/** Results by the hash of their input. A master repeats the checks on the thread of its member. */
const RESULTS = new BoundedMap<boolean>(PKI_LIMITS.checkResultBytes);

/** Reports whether a private key signs for the first certificate of a pair. */
export const isKeyPair = ({ certificatePem, keyPem }: KeyPair): boolean =>
  holds(['pair', certificatePem, keyPem], () => {
    const [certificate] = certificatesIn(certificatePem);
    return certificate !== undefined && signsFor(keyPem, [certificate.publicKey]);
  });

/** Reports whether a private key signs for one of the public keys in a bundle. */
export const isKeyOfBundle = (keyPem: string, bundlePem: string): boolean =>
  holds(['bundle', keyPem, bundlePem], () =>
    signsFor(
      keyPem,
      pemBlocks(bundlePem).map(({ pem }) => createPublicKey(pem)),
    ),
  );

/** Reports whether `bundlePem` verifies the signatures of the first certificate in `pem`, and of its roots. */
export const isSignedWithin = (pem: string, bundlePem: string): boolean =>
  holds(['signature', pem, bundlePem], () => {
    const certificates = certificatesIn(pem);
    const issuers = certificatesIn(bundlePem);
    const checked = certificates.filter((each, i) => i === 0 || each.checkIssued(each));
    return checked.length > 0 && checked.every((each) => issuers.some(({ publicKey }) => each.verify(publicKey)));
  });

/** A key file also contains the public key, which is all that `X509Certificate.checkPrivateKey` compares. */
function signsFor(keyPem: string, publicKeys: readonly KeyObject[]): boolean {
  const key = createPrivateKey(keyPem);
  const own = publicKeys.find((each) => each.equals(createPublicKey(key)));
  return own !== undefined && verify(null, PROBE, own, sign(null, PROBE, key));
}

/** Parsers throw for a malformed text. OpenSSL also skips control characters, which Go's clients reject. */
function holds(texts: readonly string[], test: () => boolean): boolean {
  return RESULTS.derive(hash('sha256', JSON.stringify(texts)), () => {
    try {
      return !texts.some((text) => /[^\P{Cc}\t\r\n]|\uFFFD/u.test(text)) && test();
    } catch {
      return false;
    }
  });
}

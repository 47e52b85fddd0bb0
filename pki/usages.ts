/**
 * Usages of certificates as the API names them. Source: RFC 5280 §4.2.1.3 and §4.2.1.12, Kubernetes
 * pkg/controller/certificates/authority.
 */

/** Bits of keyUsage, the first one on the left of nine. */
const KEY_USAGES: Readonly<Record<string, number>> = {
  signing: 0b1_0000_0000,
  'digital signature': 0b1_0000_0000,
  'content commitment': 0b0_1000_0000,
  'key encipherment': 0b0_0100_0000,
  'data encipherment': 0b0_0010_0000,
  'key agreement': 0b0_0001_0000,
  'cert sign': 0b0_0000_1000,
  'crl sign': 0b0_0000_0100,
  'encipher only': 0b0_0000_0010,
  'decipher only': 0b0_0000_0001,
};

/** The extended key usages, in the order in which they appear in a certificate. */
const EXTENDED_USAGES: readonly (readonly [name: string, oid: string])[] = [
  ['any', '2.5.29.37.0'],
  ['server auth', '1.3.6.1.5.5.7.3.1'],
  ['client auth', '1.3.6.1.5.5.7.3.2'],
  ['code signing', '1.3.6.1.5.5.7.3.3'],
  ['email protection', '1.3.6.1.5.5.7.3.4'],
  ['s/mime', '1.3.6.1.5.5.7.3.4'],
  ['ipsec end system', '1.3.6.1.5.5.7.3.5'],
  ['ipsec tunnel', '1.3.6.1.5.5.7.3.6'],
  ['ipsec user', '1.3.6.1.5.5.7.3.7'],
  ['timestamping', '1.3.6.1.5.5.7.3.8'],
  ['ocsp signing', '1.3.6.1.5.5.7.3.9'],
  ['microsoft sgc', '1.3.6.1.4.1.311.10.3.3'],
  ['netscape sgc', '2.16.840.1.113730.4.1'],
];

export interface CertificateUsages {
  readonly keyUsage: number;
  /** Object identifiers. */
  readonly extendedUsages: readonly string[];
}

/** Returns the certificate extensions for these usages. */
export function usagesOf(names: readonly string[]): CertificateUsages {
  const oids = EXTENDED_USAGES.filter(([name]) => names.includes(name)).map(([, oid]) => oid);
  return {
    keyUsage: names.reduce((bits, name) => bits | (KEY_USAGES[name] ?? 0), 0),
    extendedUsages: [...new Set(oids)],
  };
}

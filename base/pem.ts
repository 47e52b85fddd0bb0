const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([\s\S]*?)-----END \1-----/g;

/** One block of a PEM file. */
export interface PemBlock {
  /** Such as `CERTIFICATE`. */
  readonly label: string;
  /** The block with the whitespace around its lines removed, because some parsers silently skip an indented block. */
  readonly pem: string;
}

/** Returns the blocks of a PEM text in order, ignoring the text between them. Source: RFC 7468. */
export function pemBlocks(text: string): readonly PemBlock[] {
  return [...text.matchAll(BLOCK)].map(([, label = '', content = '']) => {
    const lines = content.split('\n').map((line) => line.trim());
    return { label, pem: `-----BEGIN ${label}-----\n${lines.join('\n').trim()}\n-----END ${label}-----\n` };
  });
}

/**
 * Explains why a file has no block of the `wanted` kind, such as `certificate`. The phrase never includes the content.
 */
export function missingPemText(text: string, wanted: string): string {
  const labels = pemBlocks(text).map(({ label }) => label);
  if (labels.some((label) => label.startsWith('ENCRYPTED')) || text.includes('Proc-Type: 4,ENCRYPTED'))
    return `holds no PEM ${wanted} that can be read: it is encrypted (openssl pkey -in FILE -out PLAIN-FILE)`;
  if (labels.length > 0) return `holds no PEM ${wanted} that can be read, only ${[...new Set(labels)].join(', ')}`;
  // DER and PKCS #12 files start with a long-form SEQUENCE.
  if (/^0[\x80-\x84]/.test(text)) return `holds no PEM ${wanted}: it is DER or PKCS #12, which openssl converts`;
  return `holds no PEM ${wanted} that can be read`;
}

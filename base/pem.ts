const MARKER = /-----(BEGIN|END) ([^-\r\n]{1,64})-----(?=([ \t]*\r?\n|[ \t]*$)|)/g;

/** The text between two matching markers. */
export interface PemSection {
  readonly label: string;
  readonly content: string;
  /** Whether each marker is a whole line. */
  readonly hasOwnLines: boolean;
}

/** Returns the sections of a PEM text in order, in linear time. A marker without its partner is ignored. */
export function pemSections(text: string): readonly PemSection[] {
  const sections: PemSection[] = [];
  let open: { readonly label: string; readonly end: number; readonly isLine: boolean } | undefined;
  for (const match of text.matchAll(MARKER)) {
    const [marker, kind, label = '', lineEnd] = match;
    const isLine = lineEnd !== undefined && (match.index === 0 || text[match.index - 1] === '\n');
    if (kind === 'END' && open?.label === label)
      sections.push({ label, content: text.slice(open.end, match.index), hasOwnLines: open.isLine && isLine });
    open = kind === 'BEGIN' ? { label, end: match.index + marker.length, isLine } : undefined;
  }
  return sections;
}

/** One block of a PEM file. */
export interface PemBlock {
  /** Such as `CERTIFICATE`. */
  readonly label: string;
  /** The block with the whitespace around its lines removed, because some parsers silently skip an indented block. */
  readonly pem: string;
}

/** Returns the blocks of a PEM text in order, ignoring the text between them. Source: RFC 7468. */
export function pemBlocks(text: string): readonly PemBlock[] {
  return pemSections(text).map(({ label, content }) => {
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
  // DER and PKCS #12 files start with a long-form SEQUENCE, whose second byte is not UTF-8.
  if (/^0\uFFFD/.test(text)) return `holds no PEM ${wanted}: it is DER or PKCS #12, which openssl converts`;
  if (text.includes('-\0-\0-')) return `holds no PEM ${wanted}: it is UTF-16; save it as ASCII or UTF-8`;
  return `holds no PEM ${wanted} that can be read`;
}

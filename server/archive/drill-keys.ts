import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import type { Files } from '../../backup/files.ts';
import { utf8Text } from '../../base/bytes.ts';
import { pemBlocks } from '../../base/pem.ts';
import { SHARED_FILES } from '../master/keys/authorities.ts';
import { seal, unseal } from '../master/keys/sealing.ts';
import { COPY_FILE, type SettingsCopy } from '../master/settings/copy.ts';
import { layoutOf } from './certificates.ts';

/** The files that a start reads and does not create again, the CAs, and the key of service accounts. */
const LAYOUTS = {
  master: { needed: SHARED_FILES, cas: ['ca', 'store-ca', 'front-proxy-ca'], accounts: 'sa' },
  server: {
    needed: ['ca.crt', 'ca.key', 'admin.crt', 'admin.key', 'sa.key', 'sa.pub'].map((name) => `pki/${name}`),
    cas: ['pki/ca', 'front-proxy/ca'],
    accounts: 'pki/sa',
  },
} as const;

/** Returns the reasons why a server could not start with the archived files at `nowMs`. They never quote a file. */
export function findKeyProblems(files: Files, nowMs: number): readonly string[] {
  const layout = layoutOf(files);
  if (layout === undefined) return [];
  const { needed, cas, accounts } = LAYOUTS[layout];
  const has = (name: string): boolean => files.has(`${layout}/${name}`);
  const text = (name: string): string => textOf(files, `${layout}/${name}`);
  const missing = needed.filter((name) => !has(name));
  if (missing.length > 0) return [`the archived keys lack ${missing.join(', ')}`];
  const checkCa = (name: string): readonly string[] => {
    const certificate = attempt(() => new X509Certificate(text(`${name}.crt`)));
    if (!attempt(() => certificate?.checkPrivateKey(createPrivateKey(text(`${name}.key`)))))
      return [`the archived ${name}.key does not fit ${name}.crt`];
    return Date.parse(certificate?.validTo ?? '') > nowMs ? [] : [`the archived ${name}.crt has expired`];
  };
  const verifiesTokens = attempt(() => {
    const own = createPublicKey(createPrivateKey(text(`${accounts}.key`)));
    return pemBlocks(text(`${accounts}.pub`)).some(({ pem }) => createPublicKey(pem).equals(own));
  });
  const seals = layout !== 'master' || attempt(() => unseal(seal('text', text('seal.key')), text('seal.key')));
  return [
    ...cas.filter((name) => has(`${name}.crt`)).flatMap(checkCa),
    ...(verifiesTokens ? [] : [`the archived ${accounts}.key does not fit ${accounts}.pub`]),
    ...(seals ? [] : ['the archived seal.key is not a key']),
    ...(has(COPY_FILE) && archivedCopy(files) === undefined ? [`the archived ${COPY_FILE} is damaged`] : []),
  ];
}

/** Returns the masters' copy of the cluster's settings, if the files have a readable one. */
export const archivedCopy = (files: Files): SettingsCopy | undefined =>
  attempt(() => (JSON.parse(textOf(files, `master/${COPY_FILE}`)) as SettingsCopy | null) ?? undefined);

/** Returns the text of an archived file, or '' if there is none. */
export const textOf = (files: Files, path: string): string => utf8Text(files.get(path) ?? new Uint8Array());

/** Parsers throw for a malformed file. */
function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}

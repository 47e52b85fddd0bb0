import type { X509Certificate } from 'node:crypto';
import { type ConnectionOptions, connect } from 'node:tls';
import { ADOPT_LIMITS } from '../limits.ts';
import type { Report } from './report.ts';
import { type Address, listSome, onBoth, type Pair, without } from './servers.ts';

const VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;
/** OpenSSL offers old versions and suites only at this level. */
const ALL_SUITES = 'ALL:@SECLEVEL=0';

interface Handshake {
  readonly suite: string;
  readonly protocol: string;
  readonly certificate: X509Certificate | undefined;
}

/** What a server offers, by the last part of the finding's name. */
type Offer = Readonly<
  Record<'versions' | 'cipher-suites' | 'protocols' | 'key-type' | 'names' | 'sni', readonly string[]>
>;

interface HandshakeOptions {
  /** The names that select another certificate. */
  readonly serverNames: readonly string[];
  /** Whether the user has chosen the cipher suites. Otherwise each server has the defaults of its library. */
  readonly restrictsSuites: boolean;
  readonly report: Report;
}

/** Compares what a client can negotiate with each server. Errors: Error if a server does not respond. */
export async function compareHandshakes(addresses: Pair<Address>, options: HandshakeOptions): Promise<void> {
  const { serverNames, restrictsSuites, report } = options;
  const { real, own } = await onBoth(addresses, (address) => probe(address, serverNames));
  for (const aspect of Object.keys(real) as (keyof Offer)[]) {
    const lost = without(real[aspect], own[aspect]);
    const added = without(own[aspect], real[aspect]);
    const message = [
      ...(lost.length > 0 ? [`only the kube-apiserver has ${listSome(lost)}`] : []),
      ...(added.length > 0 && aspect !== 'names' ? [`only Keelson has ${listSome(added)}`] : []),
    ].join('; ');
    if (message === '') continue;
    // A master's key has the type of the CA's, which every client verifies already.
    const isHarmless =
      aspect === 'key-type' ||
      (aspect === 'cipher-suites' && without(lost.map(forAnyKey), own[aspect].map(forAnyKey)).length === 0);
    if (isHarmless && !restrictsSuites) report.note(`tls/${aspect}`, message);
    else report.differ(`tls/${aspect}`, message);
  }
}

const forAnyKey = (suite: string): string => suite.replace(/-(?:RSA|ECDSA)-/, '-');

async function probe(address: Address, serverNames: readonly string[]): Promise<Offer> {
  const usual = await shakeHands(address, {});
  if (usual?.certificate === undefined) throw new Error(`port ${address.port} rejects a usual handshake`);
  const { publicKey, subjectAltName = '', fingerprint256 } = usual.certificate;
  // If an offer does not fit its key, a kube-apiserver falls back to its loopback certificate, which no client trusts.
  const isTrusted = (handshake?: Handshake): boolean => handshake?.certificate?.fingerprint256 === fingerprint256;
  const versions: string[] = [];
  for (const version of VERSIONS)
    if (isTrusted(await shakeHands(address, { minVersion: version, maxVersion: version }))) versions.push(version);
  const sni: string[] = [];
  for (const name of serverNames) {
    const named = await shakeHands(address, { servername: name.replace('*', 'any') });
    sni.push(`${name} with the serial number ${named?.certificate?.serialNumber}`);
  }
  return {
    versions,
    'cipher-suites': (await trySuites(address)).filter(isTrusted).map(({ suite }) => suite),
    protocols: [usual.protocol],
    'key-type': [
      `an ${publicKey.asymmetricKeyType === 'ec' ? 'ECDSA' : publicKey.asymmetricKeyType?.toUpperCase()} key`,
    ],
    names: subjectAltName
      .toLowerCase()
      .split(', ')
      .map((name) => name.replace(/^[^:]*:/, '')),
    sni,
  };
}

/** Tries all suites of TLS 1.2, by withdrawing each one that the server chooses. Those of TLS 1.3 are fixed. */
async function trySuites(address: Address): Promise<readonly Handshake[]> {
  const handshakes: Handshake[] = [];
  for (;;) {
    const suites = handshakes.map(({ suite }) => suite);
    const ciphers = [ALL_SUITES, ...suites.map((suite) => `-${suite}`)].join(':');
    const chosen = await shakeHands(address, { ciphers, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' });
    if (chosen === undefined || suites.includes(chosen.suite)) return handshakes;
    handshakes.push(chosen);
  }
}

/** Returns undefined if the server rejects the offer. It sends no data, so the server need not be verified. */
function shakeHands({ host, port }: Address, offer: ConnectionOptions): Promise<Handshake | undefined> {
  return new Promise((resolve, reject) => {
    const usual = { ciphers: ALL_SUITES, ALPNProtocols: ['h2', 'http/1.1'], rejectUnauthorized: false };
    const socket = connect({ ...usual, ...offer, host, port }, () => {
      const protocol = socket.alpnProtocol || 'http/1.1';
      resolve({ suite: socket.getCipher().name, protocol, certificate: socket.getPeerX509Certificate() });
      socket.end();
    });
    socket.setTimeout(ADOPT_LIMITS.askMs, () =>
      socket.destroy(new Error(`port ${port} does not complete a handshake`)),
    );
    socket.on('error', (error: NodeJS.ErrnoException) =>
      /^(?:ERR_SSL_|EPROTO|ECONNRESET)/.test(error.code ?? '') ? resolve(undefined) : reject(error),
    );
    socket.resume();
  });
}

import { spawnSync } from 'node:child_process';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from './process.ts';

/** The reason to skip tests that need an `Authority`, or false. */
export const NO_OPENSSL = spawnSync('openssl', ['version']).status !== 0 && 'openssl is not installed';

/** A certificate and its key, as files. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export interface IssueOptions {
  /** Common name; omitted if empty. */
  readonly commonName: string;
  /** `DNS:name`, `IP:address`. Defaults to none. */
  readonly names?: readonly string[];
  /** `clientAuth`, `serverAuth`. Defaults to both; an empty list omits the extension. */
  readonly usages?: readonly string[];
  /** Expiry time, as `YYYYMMDDHHMMSSZ`. Defaults to a year from now. */
  readonly notAfter?: string;
  /** The digest of the signature. Defaults to `sha256`. */
  readonly digest?: string;
}

/** A certificate authority backed by OpenSSL, so that certificates and revocations do not come from our own code. */
export class Authority {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Creates an authority in its own folder inside `parent`. */
  static async create(parent: string, name: string): Promise<Authority> {
    const authority = await Authority.#prepare(parent, name);
    await authority.#openssl(
      ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '30'],
      ...['-config', authority.#path('ca.cnf'), '-extensions', 'ca_extensions', '-subj', `/CN=${name}`],
      ...['-keyout', authority.#path('ca.key'), '-out', authority.ca],
    );
    return authority;
  }

  /** Creates an intermediate authority signed by this one. With `isLast`, its path length constraint is 0. */
  async intermediate(parent: string, name: string, { isLast = false } = {}): Promise<Authority> {
    const authority = await Authority.#prepare(parent, name);
    const csr = authority.#path('ca.csr');
    const extensions = isLast ? 'last_ca_extensions' : 'ca_extensions';
    await this.#openssl(
      ...['req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`],
      ...['-config', this.#path('ca.cnf'), '-keyout', authority.#path('ca.key'), '-out', csr],
    );
    await this.#openssl(
      ...['ca', '-batch', '-notext', '-config', this.#path('ca.cnf'), '-extensions', extensions, '-days', '25'],
      ...['-in', csr, '-out', authority.ca],
    );
    return authority;
  }

  static async #prepare(parent: string, name: string): Promise<Authority> {
    const authority = new Authority(join(parent, name));
    await mkdir(authority.#folder, { recursive: true });
    await writeFile(authority.#path('index.txt'), '');
    await writeFile(authority.#path('serial'), '1000\n');
    await writeFile(authority.#path('crlnumber'), '01\n');
    await writeFile(authority.#path('ca.cnf'), configuration(authority.#folder));
    return authority;
  }

  /** The authority's own certificate. */
  get ca(): string {
    return this.#path('ca.crt');
  }

  async issue(file: string, options: IssueOptions): Promise<Identity> {
    const { commonName, names = [], usages = ['clientAuth', 'serverAuth'], notAfter, digest = 'sha256' } = options;
    const [key, csr, cert, extensions] = ['key', 'csr', 'crt', 'ext'].map((end) => this.#path(`${file}.${end}`)) as [
      string,
      string,
      string,
      string,
    ];
    await writeFile(
      extensions,
      [
        'basicConstraints=CA:FALSE',
        'keyUsage=digitalSignature',
        ...(usages.length === 0 ? [] : [`extendedKeyUsage=${usages.join(',')}`]),
        ...(names.length === 0 ? [] : [`subjectAltName=${names.join(',')}`]),
      ].join('\n'),
    );
    await this.#openssl(
      ...[
        'req',
        '-new',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-nodes',
        '-config',
        this.#path('ca.cnf'),
      ],
      ...['-subj', commonName === '' ? '/O=nameless' : `/CN=${commonName}`, '-keyout', key, '-out', csr],
    );
    await this.#openssl(
      ...['ca', '-batch', '-notext', '-config', this.#path('ca.cnf'), '-extfile', extensions, '-in', csr, '-out', cert],
      ...['-md', digest],
      ...(notAfter === undefined ? ['-days', '20'] : ['-startdate', '20200101000000Z', '-enddate', notAfter]),
    );
    return { cert, key };
  }

  async revoke({ cert }: Identity): Promise<void> {
    await this.#openssl('ca', '-config', this.#path('ca.cnf'), '-revoke', cert);
  }

  /** Writes the current certificate revocation list as DER or PEM. */
  async writeCrl(path: string, form: 'DER' | 'PEM' = 'DER'): Promise<void> {
    const pem = this.#path('list.pem');
    await this.#openssl('ca', '-gencrl', '-config', this.#path('ca.cnf'), '-crldays', '20', '-out', pem);
    if (form === 'PEM') await copyFile(pem, path);
    else await this.#openssl('crl', '-in', pem, '-outform', 'DER', '-out', path);
  }

  #path(name: string): string {
    return join(this.#folder, name);
  }

  async #openssl(...args: readonly string[]): Promise<void> {
    const { code, stderr } = await run('openssl', args);
    if (code !== 0) throw new Error(`openssl ${args.join(' ')}: ${stderr}`);
  }
}

/** Returns the time `seconds` from now, in the format of `notAfter`. */
export function inSeconds(seconds: number): string {
  return `${new Date(Date.now() + seconds * 1_000).toISOString().replace(/\D/g, '').slice(0, 14)}Z`;
}

/** Certificate and key as PEM, for clients that take no files. */
export async function pemOf({ cert, key }: Identity): Promise<{ readonly cert: Buffer; readonly key: Buffer }> {
  return { cert: await readFile(cert), key: await readFile(key) };
}

function configuration(folder: string): string {
  return `
[ca]
default_ca = own
[own]
database = ${folder}/index.txt
serial = ${folder}/serial
crlnumber = ${folder}/crlnumber
new_certs_dir = ${folder}
certificate = ${folder}/ca.crt
private_key = ${folder}/ca.key
default_md = sha256
policy = any
unique_subject = no
copy_extensions = none
[any]
commonName = optional
organizationName = optional
[req]
distinguished_name = name
prompt = no
[name]
CN = unused
[ca_extensions]
basicConstraints = critical,CA:TRUE
keyUsage = critical,keyCertSign,cRLSign,digitalSignature
subjectKeyIdentifier = hash
[last_ca_extensions]
basicConstraints = critical,CA:TRUE,pathlen:0
keyUsage = critical,keyCertSign,cRLSign,digitalSignature
subjectKeyIdentifier = hash
`;
}

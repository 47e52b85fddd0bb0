import { X509Certificate } from 'node:crypto';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { pemBlocks } from '../../base/pem.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Logger } from '../process/log.ts';

const EVERY_MS = 10_000;
const CALL = { timeoutMs: 5_000 };

/** The public identifiers of what an API server trusts and signs with. */
export interface ServerCredentials {
  readonly server: string;
  readonly clientCas: readonly string[];
  /** The ids of the keys that verify service-account tokens. The first one signs. */
  readonly tokenKeys: readonly string[];
}

/** Returns the identifiers of a server's client CAs and token keys. */
export function credentialsOf(
  server: string,
  own: { readonly clientCaPem: string; readonly verifying: readonly { readonly keyId: string }[] },
): ServerCredentials {
  const cas = pemBlocks(own.clientCaPem).filter(({ label }) => label === 'CERTIFICATE');
  return {
    server,
    clientCas: cas.map(({ pem }) => new X509Certificate(pem).fingerprint256),
    tokenKeys: own.verifying.map(({ keyId }) => keyId),
  };
}

/** Names the credentials that one server accepts and the other rejects. Overlapping sets, as in a rotation, agree. */
export function differences(a: ServerCredentials, b: ServerCredentials): readonly string[] {
  const accepts = (verifier: ServerCredentials, { tokenKeys: [signing = ''] }: ServerCredentials): boolean =>
    verifier.tokenKeys.includes(signing);
  return [
    ...(a.clientCas.some((ca) => b.clientCas.includes(ca)) ? [] : ['client CA']),
    ...(accepts(a, b) && accepts(b, a) ? [] : ['service-account key']),
  ];
}

/**
 * Records this server's credentials in the store once, and warns whenever the record shows a server with different
 * ones. The returned function stops the comparison.
 */
export function compareCredentials(
  kv: KvClient,
  options: {
    readonly storePrefix: string;
    readonly own: () => ServerCredentials;
    readonly logger: Pick<Logger, 'warn' | 'debug'>;
    readonly everyMs?: number;
  },
): () => void {
  const { storePrefix, logger, everyMs = EVERY_MS } = options;
  const key = `/keelson${storePrefix}/credentials`;
  let seenRevision = 0;
  let isRecorded = false;
  const compare = (value: Uint8Array): boolean => {
    const other = parsed(value);
    if (other === undefined) return false;
    const differ = differences(options.own(), other);
    if (differ.length > 0) logger.warn({ other: other.server, differ }, warningText(differ));
    return differ.length === 0;
  };
  const check = async (): Promise<void> => {
    const { kvs } = await kv.range({ ...EMPTY_RANGE_REQUEST, key, serializable: isRecorded }, CALL);
    const [found] = kvs.map(decodeKeyValue);
    if (isRecorded && (found?.modRevision ?? 0) <= seenRevision) return;
    seenRevision = found?.modRevision ?? 0;
    const agrees = found !== undefined && compare(found.value);
    if (!isRecorded && !agrees) {
      const value = utf8Bytes(JSON.stringify(options.own()));
      const { header, prevKv } = await kv.put({ ...EMPTY_PUT_REQUEST, key, value, prevKv: true }, CALL);
      // Another server started at the same moment.
      const previous = prevKv && decodeKeyValue(prevKv);
      if (previous !== undefined && previous.modRevision !== seenRevision) compare(previous.value);
      seenRevision = header?.revision ?? 0;
    }
    isRecorded = true;
  };
  const tryCheck = (): void =>
    void check().catch((error: unknown) => logger.debug({ err: error }, 'cannot compare credentials'));
  tryCheck();
  const timer = setInterval(tryCheck, everyMs).unref();
  return () => clearInterval(timer);
}

const warningText = (differ: readonly string[]): string =>
  `another API server was started on this store with a different ${differ.join(' and ')}: each rejects the other's clients. Give all of them the same files, or set them up with keelson server --init and --join`;

function parsed(value: Uint8Array): ServerCredentials | undefined {
  try {
    const record = JSON.parse(utf8Text(value)) as ServerCredentials;
    return Array.isArray(record.clientCas) && Array.isArray(record.tokenKeys) ? record : undefined;
  } catch {
    return undefined;
  }
}

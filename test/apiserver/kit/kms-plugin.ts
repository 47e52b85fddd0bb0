import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js';
import { aesGcm } from '../../../apiserver/store/encryption/ciphers.ts';
import { MESSAGES, type Methods } from '../../../apiserver/store/encryption/kms-protocol.ts';

/** A KMS v2 plugin on a Unix socket. It decrypts only with the key id and the annotation that it returned. */
export class KmsPlugin {
  keyId = 'first';
  /** The methods that were called. */
  readonly calls: string[] = [];
  /** Fields that replace those of a method's response. */
  faults: Partial<Record<keyof Methods, object | 'hang'>> = {};
  /** Its entry among the providers of an EncryptionConfiguration. */
  readonly provider: string;
  readonly #socket: string;
  #server: Server | undefined;

  constructor(socket: string) {
    this.#socket = socket;
    this.provider = `{ kms: { apiVersion: v2, name: vault, endpoint: "unix://${socket}", timeout: 30s } }`;
  }

  async start(): Promise<void> {
    const server = new Server();
    this.#server = server;
    const cipherOf = (keyId: string) => aesGcm(createHash('sha256').update(keyId).digest());
    this.#serve('Status', () => ({ version: 'v2', healthz: 'ok', keyId: this.keyId }));
    this.#serve('Encrypt', ({ plaintext, uid }) => ({
      ciphertext: cipherOf(this.keyId).toStorage(plaintext, uid),
      keyId: this.keyId,
      annotations: { 'uid.acme.io': Buffer.from(uid), 'zone.acme.io': Buffer.from('a') },
    }));
    this.#serve('Decrypt', ({ ciphertext, keyId, annotations }) => ({
      plaintext: cipherOf(keyId).fromStorage(ciphertext, String(annotations['uid.acme.io'])).value,
    }));
    await promisify(server.bindAsync.bind(server))(`unix:${this.#socket}`, ServerCredentials.createInsecure());
  }

  stop(): void {
    this.#server?.forceShutdown();
  }

  #serve<M extends keyof Methods>(method: M, answer: (request: Parameters<Methods[M]>[0]) => object): void {
    const handle: handleUnaryCall<Parameters<Methods[M]>[0], object> = ({ request }, respond) => {
      this.calls.push(method);
      const fault: object | 'hang' | undefined = this.faults[method];
      if (fault !== 'hang') respond(null, { ...answer(request), ...fault });
    };
    this.#server?.register(
      `/v2.KeyManagementService/${method}`,
      handle,
      (response: object) => Buffer.from(MESSAGES.lookupType(`${method}Response`).encode(response).finish()),
      (bytes) => MESSAGES.lookupType(`${method}Request`).decode(bytes) as Parameters<Methods[M]>[0],
      'unary',
    );
  }
}

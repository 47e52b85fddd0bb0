import { status } from '@grpc/grpc-js';
import { withKeys } from '../../../apiserver/scheme/pending-key.ts';
import { type KmsIo, protocol } from '../../../apiserver/store/encryption/kms.ts';
import type { Methods } from '../../../apiserver/store/encryption/kms-protocol.ts';
import { sleep } from '../../../io/timers.ts';
import type { KmsKey } from '../../life/kms-services.ts';
import type { Caller, Site } from './site.ts';

// Loading a module takes real time, which must not pass during a run.
await withKeys(protocol);

const LATENCY_MS = 5;

/** Returns the `callKms` of a process. A plugin's socket is named after its service. */
export const connectKms =
  (site: Site, { address, process }: Caller): KmsIo['callKms'] =>
  async ({ socket }, method, request) => {
    await sleep(process.clock, LATENCY_MS);
    const [current, ...others] = site.kms.keysAt(socket.slice(1), address);
    if (current === undefined) throw errorOf(status.UNAVAILABLE);
    return pluginOf(current, others)[method](request as never) as never;
  };

/** A ciphertext is the key's secret followed by the plaintext. */
function pluginOf(current: KmsKey, others: readonly KmsKey[]): Methods {
  return {
    Status: () => ({ version: 'v2', healthz: 'ok', keyId: current.id }),
    Encrypt: ({ plaintext }) => ({
      keyId: current.id,
      ciphertext: Buffer.concat([Buffer.from(`${current.secret}:`), plaintext]),
      annotations: {},
    }),
    Decrypt: ({ ciphertext }) => {
      const end = ciphertext.indexOf(':');
      if (![current, ...others].some(({ secret }) => secret === ciphertext.toString('utf8', 0, end)))
        throw errorOf(status.UNKNOWN);
      return { plaintext: ciphertext.subarray(end + 1) };
    },
  };
}

const errorOf = (code: status): Error => Object.assign(new Error(`${code} ${status[code]}`), { code });

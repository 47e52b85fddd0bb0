import assert from 'node:assert/strict';
import fc from 'fast-check';
import protobuf from 'protobufjs';
import { pod } from '../../../apiserver/api/core/pod.ts';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import { decodeEnvelope, encodeEnvelope, envelopeAround } from '../../../apiserver/scheme/envelope.ts';
import { encodeMessage } from '../../../apiserver/scheme/protobuf-encode.ts';
import { ProtobufError } from '../../../apiserver/scheme/protobuf-error.ts';
import { bytesOf } from '../../../base/bytes.ts';
import { decodeTxnRequest, encodeTxnRequest } from '../../../proto/gen/etcd.ts';
import { WireError } from '../../../proto/reader.ts';
import { Writer } from '../../../proto/writer.ts';
import { arbitraryMessage, encodePlain, inMemory, loadTables, withHex } from '../../proto/reflection.ts';
import { repeat, type Target } from '../harness.ts';
import { POD } from './documents.ts';

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const txn = loadTables().lookupType('etcdserverpb.TxnRequest');
protobuf.Reader.recursionLimit = protobuf.util.recursionLimit = 1_000;
const bare = new Writer(1024);
encodeMessage(POD, pod, bare);

/** Returns transactions that are nested in each other's first operation. */
function nestTransactions(length: number): string {
  const heads: string[] = [];
  for (let sizeBytes = 0; sizeBytes < length; ) {
    for (const tag of [0x22, 0x12]) {
      const writer = new Writer(32);
      writer.uint32(tag, sizeBytes);
      sizeBytes += writer.sizeBytes;
      heads.push(textOf(writer.take()));
    }
  }
  return heads.reverse().join('');
}

/** Asserts that a decoded Pod can be encoded, and that this encoding is stable. */
function checkPod(bytes: Uint8Array): void {
  const recode = (wire: Uint8Array): Uint8Array => encodeEnvelope(decodeEnvelope(wire, () => pod).object, pod);
  const once = recode(bytes);
  assert.doesNotThrow(() => assert.equal(textOf(recode(once)), textOf(once)));
}

/** The messages of etcd and of Kubernetes. */
export const PROTOBUF_TARGETS: Readonly<Record<string, Target>> = {
  'etcd-protobuf': {
    samples: fc
      .sample(arbitraryMessage(txn, 1), { seed: 1, numRuns: 20 })
      .map((plain) => textOf(encodePlain(txn, plain))),
    maxLength: 2 * 1024 * 1024,
    errors: [WireError],
    run(text) {
      const decoded = decodeTxnRequest(bytesOf(text));
      // protobufjs is too slow for pumped input.
      if (text.length > 10_000) return;
      const theirs = txn.toObject(txn.decode(encodeTxnRequest(decoded)), { longs: String });
      assert.deepEqual(withHex(decoded), inMemory(txn, theirs));
    },
    pumps: [nestTransactions, repeat(['', '\x7b', '', '\x7c'])],
  },
  'kubernetes-envelope': {
    samples: [textOf(encodeEnvelope(POD, pod))],
    maxLength: HTTP_LIMITS.maxBodyBytes,
    errors: [ProtobufError],
    run: (text) => checkPod(bytesOf(text)),
  },
  'kubernetes-protobuf': {
    samples: [textOf(bare.finish())],
    maxLength: HTTP_LIMITS.maxBodyBytes,
    errors: [ProtobufError],
    run: (text) => checkPod(Buffer.concat(envelopeAround(POD, [bytesOf(text)]))),
    pumps: [repeat(['', textOf(bare.finish())]), repeat(['', '\x7b', '', '\x7c'])],
  },
};

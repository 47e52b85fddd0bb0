import type { Json } from '../../../apiserver/scheme/json.ts';
import { rawText } from '../../../apiserver/scheme/raw-extension.ts';

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;
/** Letters and digits that form no words. Source: apimachinery pkg/util/rand. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

/**
 * Returns the hash in the name of a new ReplicaSet or ControllerRevision (FNV-1 of the JSON). A higher collision count
 * gives another hash. Source: pkg/controller/history HashControllerRevision.
 *
 * For Deployments and DaemonSets, Kubernetes hashes a Go value instead, with a result that changes between its releases.
 * Its controllers therefore find an existing revision by its template and never compute its hash again, as do these.
 */
export function templateHash(content: Json, collisionCount = 0): string {
  const bytes = Buffer.from(`${rawText(content)}${collisionCount}`);
  const hash = bytes.reduce((sum, byte) => Math.imul(sum, FNV_PRIME) ^ byte, FNV_OFFSET);
  return [...String(hash >>> 0)].map((digit) => ALPHABET[digit.charCodeAt(0) % ALPHABET.length]).join('');
}

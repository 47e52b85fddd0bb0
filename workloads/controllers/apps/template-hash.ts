import { type PodTemplateSpec, podTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { rawText } from '../../../apiserver/scheme/raw-extension.ts';
import { goDump } from './go-dump.ts';

/** The hashes in the names of ReplicaSets and ControllerRevisions. A higher collision count gives another hash. */

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;
/** Letters and digits that form no words. Source: apimachinery pkg/util/rand. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

/** Returns the hash of a Deployment's or DaemonSet's template (FNV-1a). Source: pkg/controller ComputeHash. */
export function templateHash(template: PodTemplateSpec, collisionCount: number | undefined): string {
  const count = Buffer.alloc(collisionCount === undefined ? 0 : 8);
  if (collisionCount !== undefined) count.writeInt32LE(collisionCount);
  const bytes = Buffer.concat([Buffer.from(goDump(podTemplateSpec, template as Json)), count]);
  return encode(bytes.reduce((hash, byte) => Math.imul(hash ^ byte, FNV_PRIME), FNV_OFFSET));
}

/** Returns the hash of a StatefulSet's revision (FNV-1). Source: pkg/controller/history HashControllerRevision. */
export function revisionHash(data: Json, collisionCount = 0): string {
  const bytes = Buffer.from(`${rawText(data)}${collisionCount}`);
  return encode(bytes.reduce((hash, byte) => Math.imul(hash, FNV_PRIME) ^ byte, FNV_OFFSET));
}

const encode = (hash: number): string =>
  [...String(hash >>> 0)].map((digit) => ALPHABET[digit.charCodeAt(0) % ALPHABET.length]).join('');

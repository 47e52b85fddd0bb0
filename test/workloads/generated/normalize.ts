import { isRecord } from '../../../kube-client/objects/writers.ts';
import { EXCEPTIONS } from './exceptions.ts';
import type { Body } from './kinds.ts';

/** The annotation that is written to make a controller look at an object again. */
export const RESYNC = 'example.com/resync';

/** Fields that count writes or depend on their batching. */
const OMITTED = new Set(['resourceVersion', 'generation', RESYNC, 'endpoints.kubernetes.io/last-change-trigger-time']);

/** Lists that upstream builds from a map, or that concurrent writers append to. */
const UNORDERED = new Set([
  ...['conditions', 'finalizers', 'taints', 'volumesAttached', 'volumes'],
  ...['endpoints', 'subsets', 'addresses', 'notReadyAddresses', 'ports'],
]);

/** The meaning of the random strings in one cluster. */
export interface Names {
  /** The image behind each template hash. Revisions of a scenario differ in their image. */
  readonly images: ReadonlyMap<string, string>;
  /** The UIDs of deleted objects. */
  readonly staleUids: ReadonlySet<string>;
}

/** Returns an object as JSON without what upstream leaves to chance. */
export function normalize(object: Body, known: Names): string {
  const visit = (value: unknown, field: string): unknown => {
    if (field === 'observedGeneration') return value === object.metadata.generation ? 'current' : 'earlier';
    if (typeof value === 'string') return normalizeText(value, known);
    if (Array.isArray(value)) {
      const items = value.map((item) => visit(item, ''));
      return UNORDERED.has(field) ? items.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)) : items;
    }
    if (!isRecord(value)) return value;
    const names = Object.keys(value).filter((name) => !OMITTED.has(name));
    return Object.fromEntries(names.sort().map((name) => [normalizeText(name, known), visit(value[name], name)]));
  };
  const copy = structuredClone(object);
  copy.metadata.annotations ??= {};
  EXCEPTIONS[copy.kind]?.(copy);
  return JSON.stringify(visit(copy, ''));
}

const normalizeText = (text: string, { images, staleUids }: Names): string =>
  text
    .replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, (uid) => (staleUids.has(uid) ? 'STALE-UID' : 'UID'))
    .replace(/^(-----BEGIN CERTIFICATE-|LS0tLS1CRUdJTiBDRVJU).*/s, 'CERTIFICATE')
    .replace(/^ZXlK.*/, 'TOKEN')
    .replace(/^X509SHA256=.*/, 'FINGERPRINT')
    .replace(/^20\d\d-\d\d-\d\dT[\d:.]+Z$/, 'TIME')
    .replace(/^(192\.0\.2|10\.\d+\.\d+)\.\d+$/, 'ADDRESS')
    .replace(/\b[4-9bcdf]{6,10}\b/g, (hash) => images.get(hash) ?? hash)
    .replace(/-[bcdfghjklmnpqrstvwxz2456789]{5}\b/g, '-RANDOM');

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

/** Returns an object as JSON without what upstream leaves to chance. `images` replaces template hashes. */
export function normalize(object: Body, images: ReadonlyMap<string, string>): string {
  const visit = (value: unknown, field: string): unknown => {
    if (field === 'observedGeneration') return value === object.metadata.generation ? 'current' : 'earlier';
    if (typeof value === 'string') return normalizeText(value, images);
    if (Array.isArray(value)) {
      const items = value.map((item) => visit(item, ''));
      return UNORDERED.has(field) ? items.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)) : items;
    }
    if (!isRecord(value)) return value;
    const names = Object.keys(value).filter((name) => !OMITTED.has(name));
    return Object.fromEntries(names.sort().map((name) => [normalizeText(name, images), visit(value[name], name)]));
  };
  const copy = structuredClone(object);
  copy.metadata.annotations ??= {};
  EXCEPTIONS[copy.kind]?.(copy);
  return JSON.stringify(visit(copy, ''));
}

const normalizeText = (text: string, images: ReadonlyMap<string, string>): string =>
  text
    .replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID')
    .replace(/^20\d\d-\d\d-\d\dT[\d:.]+Z$/, 'TIME')
    .replace(/^(192\.0\.2|10\.\d+\.\d+)\.\d+$/, 'ADDRESS')
    .replace(/\b[4-9bcdf]{6,10}\b/g, (hash) => images.get(hash) ?? hash)
    .replace(/-[bcdfghjklmnpqrstvwxz2456789]{5}\b/g, '-RANDOM');

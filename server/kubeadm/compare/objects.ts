import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { apiVersionOf } from '../../../apiserver/scheme/decode.ts';
import { objectPath, parseObjectPath } from '../../../apiserver/store/keys.ts';
import { rangeOf } from '../../../apiserver/store/range-request.ts';
import { resourceAt, type Versions } from '../../../apiserver/store-check/stored-resources.ts';
import { prefixEnd } from '../../../base/bytes.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { every } from '../../../io/timers.ts';
import { decodeKeyValue } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { ADOPT_LIMITS } from '../limits.ts';
import { type Discovered, pathOf, serves } from './discovery.ts';
import { compareObject, tryObject } from './one-object.ts';
import { type Outcome, Outcomes } from './outcomes.ts';
import type { Report } from './report.ts';
import type { Server } from './servers.ts';

/** An API server with its discovery. */
export interface Known {
  readonly server: Server;
  readonly discovered: Discovered;
}

/** The stored objects, and the servers that have them. */
export interface ObjectSources {
  readonly etcd: Pick<KvClient, 'range'>;
  readonly prefix: string;
  readonly resources: ReadonlyMap<string, Versions>;
  /** Undefined if no kube-apiserver runs. */
  readonly real: Known | undefined;
  readonly own: Known;
}

/**
 * Reads and updates every stored object, and reports the differences by resource. Returns the number of objects for
 * which both servers answered. Errors: StoreError.
 */
export async function compareObjects(
  sources: ObjectSources,
  { report, print }: { readonly report: Report; readonly print: (line: string) => void },
): Promise<number> {
  const outcomes = new Outcomes();
  const untilMs = performance.now() + ADOPT_LIMITS.objectsMs;
  const keys = listKeys(sources);
  const work = async (): Promise<void> => {
    for await (const key of keys) {
      const versions = resourceAt(sources.resources, key);
      // The check of the store reports a key that has no resource.
      if (typeof versions !== 'object') continue;
      const [stored] = versions;
      const resource = [stored.plural, stored.group].filter(Boolean).join('.');
      const place = parseObjectPath(stored, key.slice(stored.storagePath.length + 1));
      const isSkipped = outcomes.isHopeless(resource) || performance.now() > untilMs;
      const outcome = isSkipped ? SKIPPED : await visit(sources, versions, place);
      outcomes.add({ resource, path: objectPath(place.namespace, place.name) }, outcome);
    }
  };
  const stopPrinting = every(nodeClock, ADOPT_LIMITS.progressMs, () =>
    print(`compared ${outcomes.total} objects so far`),
  );
  await Promise.all(Array.from({ length: ADOPT_LIMITS.concurrentObjects }, work)).finally(stopPrinting);
  outcomes.writeTo(report);
  return sources.real === undefined ? 0 : outcomes.compared;
}

const SKIPPED: Outcome = { type: 'failed', text: 'skipped after too many failures or too much time' };

/** Yields the keys without their prefix. Each page is read as it is then, because etcd may compact meanwhile. */
async function* listKeys({ etcd, prefix }: ObjectSources): AsyncGenerator<string> {
  const root = `${prefix}/`;
  const page = { rangeEnd: prefixEnd(root), keysOnly: true, limit: ADOPT_LIMITS.pageKeys };
  for (let key = root, more = true; more; ) {
    const response = await etcd.range(rangeOf({ ...page, key }), CALL);
    const keys = response.kvs.map((bytes) => decodeKeyValue(bytes).key);
    [key, more] = [`${keys.at(-1)}\0`, response.more];
    yield* keys.map((each) => each.slice(root.length));
  }
}

async function visit(
  { real, own }: ObjectSources,
  versions: Versions,
  { namespace, name }: ReturnType<typeof parseObjectPath>,
): Promise<Outcome | undefined> {
  const isAt =
    ({ discovered }: Known) =>
    (version: ResourceDefinition) =>
      serves(discovered, apiVersionOf(version), version.plural);
  const pathIn = (version: ResourceDefinition): string =>
    [
      pathOf(apiVersionOf(version)),
      ...(namespace ? ['namespaces', namespace] : []),
      version.plural,
      encodeURIComponent(name),
    ].join('/');
  const served = versions.filter(isAt(own));
  const common = real && served.find(isAt(real));
  if (real !== undefined && common !== undefined)
    return compareObject({ real: real.server, own: own.server }, pathIn(common));
  const verdict = served[0] && (await tryObject(own.server, pathIn(served[0])));
  return verdict ?? (real && { type: 'unserved', text: 'the servers have no version of it in common' });
}

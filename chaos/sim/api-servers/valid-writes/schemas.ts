import { type CrdRules, checkFieldsKept, checkFieldWrites, type FieldWrite } from '../../../checkers/custom-fields.ts';
import { CRDS, type ObjectChange, ObjectLog } from '../../../checkers/object-log.ts';
import type { Outcome } from '../../../kubernetes/client.ts';
import type { Fields, KubeObject } from '../../../kubernetes/object.ts';
import { crdManifest, custom, GROUP, type Manifest, namespaceManifest, versionOf } from './manifests.ts';
import type { Scenario, Stage } from './setup.ts';
import { webhookManifests } from './webhooks.ts';

const PLURAL = 'gadgets';
const RESOURCE = `${GROUP}/${PLURAL}`;
const NAMESPACE = 'schemas';
/** The annotation of the CRD that has its `Shape`. */
const SHAPE = `${GROUP}/shape`;
/** The step by which the minimum rises. It exceeds the number of requests in a run. */
const LEVEL_STEP = 100_000;

/** The parameters of the CRD. All versions have the same schema. */
interface Shape {
  readonly fields: number;
  readonly defaults: number;
  readonly versions: number;
  readonly storageVersion: number;
  readonly hasStatusSubresource: boolean;
  readonly minLevel: number;
}

const FIRST: Shape = {
  fields: 1,
  defaults: 0,
  versions: 1,
  storageVersion: 1,
  hasStatusSubresource: true,
  minLevel: 0,
};

/** A CRD keeps changing. Clients write its newest fields, and others change the same objects in unrelated ways. */
export function schemas({ clients, log }: Stage): Scenario {
  const { prng } = clients;
  const objects = new ObjectLog(log, [CRDS, RESOURCE]);
  const writes: FieldWrite[] = [];
  const storedCrd = () => objects.find(CRDS, '', `${PLURAL}.${GROUP}`);
  let serial = 0;

  function changeCrd(): Promise<unknown> {
    const stored = storedCrd();
    const shape = shapeOf(stored);
    const versions = Math.min(shape.versions + 1, 3);
    const change = prng.pick<Partial<Shape>>([
      { fields: shape.fields + 1 },
      { fields: shape.fields + 1 },
      { defaults: shape.defaults + 1 },
      { versions, storageVersion: prng.between(1, versions) },
      { hasStatusSubresource: !shape.hasStatusSubresource },
      { minLevel: shape.minLevel + LEVEL_STEP },
    ]);
    return clients.update(crdOf({ ...shape, ...change }, stored?.revision));
  }

  function pickObject(): Manifest {
    const resource = custom(PLURAL, `v${prng.between(1, shapeOf(storedCrd()).versions)}`);
    return { resource, namespace: NAMESPACE, name: `o${prng.between(1, 8)}`, content: {} };
  }

  async function writeField(): Promise<void> {
    const { fields, minLevel, hasStatusSubresource } = shapeOf(storedCrd());
    const target = pickObject();
    const part = prng.chance(0.7) ? 'spec' : 'status';
    const isLevel = part === 'spec' && prng.chance(0.25);
    const field = isLevel ? 'level' : `field${prng.chance(0.8) ? fields : prng.between(1, fields)}`;
    // Half of the levels were valid only before the last change of the minimum.
    const value = isLevel ? minLevel + prng.pick([1, -1]) * ++serial : `value${++serial}`;
    const isToSubresource = part === 'status' && prng.chance(hasStatusSubresource ? 0.7 : 0.3);
    const write = { name: target.name, part, field, value, isToSubresource, began: objects.revision } as const;
    const outcome = await send(target, write);
    const acknowledged = outcome.type === 'done' ? outcome.value.resourceVersion : undefined;
    writes.push({ ...write, ended: objects.revision, acknowledged });
  }

  function send(target: Manifest, write: Omit<FieldWrite, 'ended' | 'acknowledged'>): Promise<Outcome<KubeObject>> {
    const { name, part, field, value, isToSubresource } = write;
    const content = { [part]: { [field]: value } };
    const manifest = { ...target, name: isToSubresource ? `${name}/status` : name, content };
    const stored = objects.find(RESOURCE, NAMESPACE, name);
    // Each field has its own manager, so that no apply removes another field.
    if (prng.chance(0.3)) return clients.apply(manifest, `${part}-${field}`);
    if (stored?.object === undefined && !isToSubresource) return clients.create(manifest);
    if (stored?.object === undefined || prng.chance(0.7)) return clients.patch(manifest, content);
    const { object, revision } = stored;
    const metadata = { ...object.metadata, resourceVersion: String(revision), managedFields: undefined };
    return clients.update({
      ...manifest,
      content: { ...object, metadata, [part]: { ...object[part], [field]: value } },
    });
  }

  function disturb(): Promise<unknown> {
    const target = pickObject();
    const labels = { serial: String(++serial) };
    const isDeleted = objects.find(RESOURCE, NAMESPACE, target.name)?.object?.metadata?.deletionTimestamp !== undefined;
    return prng.pick<() => Promise<unknown>>([
      () => clients.patch(target, { metadata: { labels } }),
      () => clients.apply({ ...target, content: { metadata: { labels } } }, 'labels'),
      () => clients.patch(target, { metadata: { finalizers: isDeleted ? null : [`${GROUP}/keep`] } }),
      () => (isDeleted ? clients.patch(target, { metadata: { finalizers: null } }) : clients.delete(target)),
    ])();
  }

  return {
    name: 'schemas',
    manifests: [...webhookManifests([PLURAL, `${PLURAL}/status`]), namespaceManifest(NAMESPACE), crdOf(FIRST)],
    run: (until) =>
      Promise.all([
        clients.repeat(changeCrd, { clients: 1, thinkMs: 3_000, until }),
        clients.repeat(writeField, { clients: 8, thinkMs: 600, until }),
        clients.repeat(disturb, { clients: 4, thinkMs: 600, until }),
      ]),
    async check() {
      const changes = objects.changes.filter(({ resource }) => resource === RESOURCE);
      const rules = objects.changes.filter(({ resource }) => resource === CRDS).map(rulesOf);
      return [...checkFieldsKept(changes), ...checkFieldWrites(changes, { writes, rules })];
    },
  };
}

function crdOf(shape: Shape, revision?: number): Manifest {
  const objectWith = (properties: Fields): Fields => ({ type: 'object', properties });
  const all = (names: readonly string[], schema: Fields) => Object.fromEntries(names.map((name) => [name, schema]));
  const fields = all(numbered('field', shape.fields), { type: 'string' });
  const defaults = all(numbered('default', shape.defaults), { type: 'string', default: 'default' });
  const spec = objectWith({ ...fields, ...defaults, level: { type: 'integer', minimum: shape.minLevel } });
  const versions = numbered('v', shape.versions).map((name) => ({
    ...versionOf({ properties: { spec, status: objectWith(fields) } }),
    name,
    storage: name === `v${shape.storageVersion}`,
    ...(shape.hasStatusSubresource && { subresources: { status: {} } }),
  }));
  const crd = crdManifest(PLURAL, { versions });
  const metadata = { annotations: { [SHAPE]: JSON.stringify(shape) }, resourceVersion: revision?.toString() };
  return { ...crd, content: { ...crd.content, metadata } };
}

function shapeOf(crd: ObjectChange | undefined): Shape {
  const text = crd?.object?.metadata?.annotations?.[SHAPE];
  return text === undefined ? FIRST : (JSON.parse(text) as Shape);
}

function rulesOf(crd: ObjectChange): CrdRules {
  const { storageVersion, defaults, hasStatusSubresource, minLevel } = shapeOf(crd);
  const [storedAs, defaulted] = [`${GROUP}/v${storageVersion}`, numbered('default', defaults)];
  return { revision: crd.revision, storedAs, defaulted, hasStatusSubresource, minLevel };
}

const numbered = (prefix: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);

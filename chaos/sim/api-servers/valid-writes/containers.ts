import { checkContainment, checkDeletionsFinished, ORIGIN } from '../../../checkers/containment.ts';
import { CRDS, ObjectLog } from '../../../checkers/object-log.ts';
import { core, crdManifest, custom, GROUP, type Manifest, namespaceManifest, versionOf } from './manifests.ts';
import type { Scenario, Stage } from './setup.ts';
import { webhookManifests } from './webhooks.ts';

/** The first namespace is never deleted. */
const NAMESPACES = ['lasting', 'brief-1', 'brief-2'];
const SCOPES = { widgets: 'Namespaced', gizmos: 'Namespaced', planets: 'Cluster' } as const;
const PLURALS = ['widgets', 'gizmos', 'planets'] as const;

/** Clients create, apply and update objects while their CRDs and namespaces are deleted and created again. */
export function containers({ clients, log }: Stage): Scenario {
  const { prng } = clients;
  const objects = new ObjectLog(log, [CRDS, 'namespaces', 'secrets', ...PLURALS.map((plural) => `${GROUP}/${plural}`)]);
  let serial = 0;

  function crdOf(plural: (typeof PLURALS)[number]): Manifest {
    const origin = String(++serial);
    const properties = { origin: { type: 'string', default: origin }, value: { type: 'integer' } };
    const versions = [versionOf({ properties: { spec: { type: 'object', properties } } })];
    const crd = crdManifest(plural, { versions, scope: SCOPES[plural] });
    return { ...crd, content: { ...crd.content, metadata: { annotations: { [ORIGIN]: origin } } } };
  }

  /** Keeps deleting a container, and creates it again soon after it is gone. */
  function cycle(resource: string, manifestOf: () => Manifest, until: AbortSignal): Promise<void> {
    const act = async (): Promise<unknown> => {
      const manifest = manifestOf();
      const stored = objects.find(resource, '', manifest.name)?.object;
      if (stored === undefined) return clients.create(manifest);
      if (stored.metadata?.deletionTimestamp !== undefined) return undefined;
      await clients.sleep(prng.unit() * 8_000);
      return clients.delete(manifest);
    };
    return clients.repeat(act, { clients: 1, thinkMs: 1_000, until });
  }

  function write(): Promise<unknown> {
    const plural = prng.pick([...PLURALS, 'secrets'] as const);
    const isSecret = plural === 'secrets';
    const manifest = {
      resource: isSecret ? core(plural) : custom(plural),
      namespace: plural === 'planets' ? '' : prng.pick(NAMESPACES),
      name: `o${prng.between(1, 6)}`,
      content: isSecret ? { stringData: { value: String(++serial) } } : { spec: { value: ++serial } },
    };
    const stored = objects.find(isSecret ? plural : `${GROUP}/${plural}`, manifest.namespace, manifest.name);
    if (prng.chance(0.4)) return clients.apply(manifest, 'user');
    if (stored === undefined) return clients.create(manifest);
    const metadata = { resourceVersion: String(stored.revision) };
    return prng.chance(0.5)
      ? clients.update({ ...manifest, content: { ...manifest.content, metadata } })
      : clients.delete(manifest);
  }

  return {
    name: 'containers',
    manifests: [
      ...webhookManifests([...PLURALS, 'secrets']),
      ...NAMESPACES.map(namespaceManifest),
      ...PLURALS.map(crdOf),
    ],
    run: (until) =>
      Promise.all([
        clients.repeat(write, { clients: 12, thinkMs: 800, until }),
        ...PLURALS.map((plural) => cycle(CRDS, () => crdOf(plural), until)),
        ...NAMESPACES.slice(1).map((name) => cycle('namespaces', () => namespaceManifest(name), until)),
      ]),
    async check() {
      const unfinished = await clients.settle(() => checkDeletionsFinished(objects.changes));
      return [...checkContainment(objects.changes), ...unfinished];
    },
  };
}

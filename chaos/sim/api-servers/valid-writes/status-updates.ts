import { checkSingleCalls } from '../../../checkers/webhook-calls.ts';
import { core, crdManifest, custom, GROUP, namespaceManifest, quotaManifest } from './manifests.ts';
import type { Scenario, Stage } from './setup.ts';
import { REQUEST, webhookManifests } from './webhooks.ts';

const NAMESPACE = 'busy';
const NAMESPACE_OBJECT = namespaceManifest(NAMESPACE);
const CRD = crdManifest('widgets');
const QUOTA = quotaManifest(NAMESPACE, 'ample', { 'count/secrets': '100', [`count/widgets.${GROUP}`]: '100' });

/** Clients write objects while the status of their CRD, namespace and quota keeps changing, and nothing else of these. */
export function statusUpdates({ clients, webhookCalls }: Stage): Scenario {
  const { prng } = clients;
  let serial = 0;

  function write(): Promise<unknown> {
    const resource = prng.pick([core('secrets'), custom('widgets')]);
    const content = { metadata: { annotations: { [REQUEST]: String(++serial) } } };
    const manifest = { resource, namespace: NAMESPACE, name: `o${prng.between(1, 12)}`, content };
    // No apply: one that loses the race for a name, and finds it free again, rightly begins a second create.
    return prng.pick<() => Promise<unknown>>([
      () => clients.create(manifest),
      () => clients.patch(manifest, content),
      () => clients.delete(manifest),
    ])();
  }

  /** The quota's status changes with each create and deletion. */
  function changeStatus(): Promise<unknown> {
    const target = prng.pick([CRD, NAMESPACE_OBJECT]);
    const conditions = [{ type: 'Observed', status: 'True', reason: 'Observed', message: String(++serial) }];
    return clients.apply({ ...target, name: `${target.name}/status`, content: { status: { conditions } } }, 'observer');
  }

  return {
    name: 'status updates',
    manifests: [...webhookManifests(['secrets', 'widgets']), NAMESPACE_OBJECT, CRD, QUOTA],
    run: (until) =>
      Promise.all([
        clients.repeat(write, { clients: 8, thinkMs: 600, until }),
        clients.repeat(changeStatus, { clients: 2, thinkMs: 800, until }),
      ]),
    check: async () => (webhookCalls.length === 0 ? ['no webhook was called'] : checkSingleCalls(webhookCalls)),
  };
}

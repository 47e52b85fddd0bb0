import { CRDS, ObjectLog, presentAfter } from '../../../checkers/object-log.ts';
import type { Violations } from '../../../checkers/operation.ts';
import { checkQuotaStatus, checkWithinQuotas, QUOTAS, SERVICES, totalOf } from '../../../checkers/quotas.ts';
import type { Fields } from '../../../kubernetes/object.ts';
import { textOf } from './clients.ts';
import { core, crdManifest, custom, GROUP, type Manifest, namespaceManifest, quotaManifest } from './manifests.ts';
import type { Scenario, Stage } from './setup.ts';
import { webhookManifests } from './webhooks.ts';

/** The first namespace always has a quota. The other quotas come and go. */
const NAMESPACES = ['limited', 'open'] as const;
const CHANGING = [
  ['limited', 'extra'],
  ['open', 'extra'],
] as const;
const CRD = crdManifest('widgets');
const SECRETS = 'count/secrets';
const LIMITED = [SECRETS, 'requests.cpu', 'services.loadbalancers', `count/widgets.${GROUP}`];
const STORED = { secrets: 'secrets', pods: 'pods', services: SERVICES, widgets: `${GROUP}/widgets` } as const;
const PLURALS = ['secrets', 'pods', 'services', 'widgets'] as const;

/** Clients compete for the last units of quotas, while these are created, changed and deleted. */
export function quotas({ clients, log }: Stage): Scenario {
  const { prng } = clients;
  const objects = new ObjectLog(log, [CRDS, QUOTAS, ...Object.values(STORED)]);
  const drawLimits = (names: readonly string[]): Fields =>
    Object.fromEntries(names.map((name) => [name, String(prng.between(1, 4))]));

  function contentOf(plural: (typeof PLURALS)[number]): Fields {
    if (plural === 'pods') {
      const resources = { requests: { cpu: String(prng.between(1, 2)) } };
      return { spec: { containers: [{ name: 'app', image: 'app', resources }] } };
    }
    const type = prng.pick(['ClusterIP', 'LoadBalancer']);
    return plural === 'services' ? { spec: { type, ports: [{ port: 80 }] } } : {};
  }

  function write(): Promise<unknown> {
    const plural = prng.pick(PLURALS);
    const [namespace, name] = [prng.pick(NAMESPACES), `o${prng.between(1, 7)}`];
    const resource = plural === 'widgets' ? custom(plural) : core(plural);
    const manifest = { resource, namespace, name, content: contentOf(plural) };
    const exists = objects.find(STORED[plural], namespace, name) !== undefined;
    if (exists && prng.chance(0.6)) return clients.delete(manifest);
    // The apply of a Service may raise or lower the usage. The create of an existing object fails.
    return prng.chance(plural === 'services' ? 0.7 : 0.2) ? clients.apply(manifest, 'user') : clients.create(manifest);
  }

  function changeQuota(): Promise<unknown> {
    const [namespace, name] = prng.pick([...CHANGING, [NAMESPACES[0], 'main']]);
    const quota = quotaManifest(namespace, name, drawLimits(LIMITED.filter(() => prng.chance(0.7))));
    if (objects.find(QUOTAS, namespace, name) === undefined) return clients.create(quota);
    if (name !== 'main' && prng.chance(0.5)) return clients.delete(quota);
    // An update also removes the limits that it omits.
    return prng.chance(0.5) ? clients.update(quota) : clients.patch(quota, quota.content);
  }

  /** Sometimes replaces the CRD of a counted resource. */
  async function changeCrd(): Promise<void> {
    if (objects.find(CRDS, '', CRD.name) === undefined) await clients.create(CRD);
    else if (prng.chance(0.15)) await clients.delete(CRD);
  }

  /** Leaves space for exactly one more Secret, and creates it. */
  async function checkLastUnit(namespace: string): Promise<Violations> {
    const present = presentAfter(objects.changes).filter((one) => one.namespace === namespace);
    const hard = { [SECRETS]: String(totalOf(present, SECRETS) + 1) };
    for (const { name } of present.filter(({ resource }) => resource === QUOTAS))
      await clients.patch(quotaManifest(namespace, name, hard), { spec: { hard } });
    const wrong = await clients.settle(() => checkQuotaStatus(objects.changes));
    if (wrong.length > 0) return wrong;
    const secret: Manifest = { resource: core('secrets'), namespace, name: 'last', content: {} };
    const outcome = await clients.create(secret);
    return outcome.type === 'done' ? [] : [`a create that fits the quotas of ${namespace} fails: ${textOf(outcome)}`];
  }

  return {
    name: 'quotas',
    manifests: [
      ...webhookManifests(PLURALS),
      ...NAMESPACES.map(namespaceManifest),
      CRD,
      quotaManifest(NAMESPACES[0], 'main', drawLimits(LIMITED)),
    ],
    run: (until) =>
      Promise.all([
        clients.repeat(write, { clients: 14, thinkMs: 600, until }),
        clients.repeat(changeQuota, { clients: 1, thinkMs: 2_500, until }),
        clients.repeat(changeCrd, { clients: 1, thinkMs: 1_500, until }),
      ]),
    async check() {
      const atRest = [...(await clients.settle(() => checkQuotaStatus(objects.changes)))];
      for (const namespace of NAMESPACES) if (atRest.length === 0) atRest.push(...(await checkLastUnit(namespace)));
      return [...atRest, ...checkWithinQuotas(objects.changes)];
    },
  };
}

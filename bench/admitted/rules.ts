import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Authority } from '../../test/kit/authority.ts';
import { start } from '../../test/kit/process.ts';
import { eventually } from '../../test/kit/wait.ts';
import { podsPath } from '../kube/pods.ts';
import { send } from '../ordinary/master.ts';
import { toJson } from '../ordinary/objects.ts';
import { smallPod } from './pods.ts';

/** A namespace on one side's master. */
export interface Place {
  readonly port: number;
  readonly namespace: string;
}

/** Adds an admission rule to a namespace, and waits until it is in force. */
export type Rule = (place: Place) => Promise<unknown>;

const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
const POD_CREATIONS = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
const FORBIDDEN_NAME = 'forbidden';
const EXPRESSIONS = 20;

const selectorOf = (namespace: string): object => ({ matchLabels: { 'kubernetes.io/metadata.name': namespace } });
const create = (port: number, path: string, object: object): Promise<string> =>
  send(path, { port, method: 'POST', body: toJson(object) }).then((pieces) => Buffer.concat(pieces).toString());
const tryPod = ({ port, namespace }: Place, name: string): Promise<string> =>
  create(port, `${podsPath(namespace)}?dryRun=All`, smallPod(name));

/** Creates the namespace, and waits until it admits Pods. */
export async function createNamespace(place: Place): Promise<void> {
  await create(place.port, '/api/v1/namespaces', { metadata: { name: place.namespace } });
  await eventually('the default ServiceAccount', () => tryPod(place, 'trial'));
}

/** Starts a webhook server, and returns the rule that calls it twice: to mutate, and to validate. */
export async function startWebhooks(folder: string): Promise<Rule> {
  const authority = await Authority.create(folder, 'webhooks');
  const { cert, key } = await authority.issue('server', { commonName: 'webhook', names: ['IP:127.0.0.1'] });
  const server = start(process.execPath, [join(import.meta.dirname, 'webhook-main.js'), cert, key]);
  const origin = `https://127.0.0.1:${await eventually('the webhook', () => Number(server.output()) || undefined)}`;
  const caBundle = await readFile(authority.ca, 'base64');
  return async (place) => {
    // The mutation shows that the configurations are in force, so it comes last.
    for (const [type, path] of Object.entries({ validating: '/validate', mutating: '/mutate' })) {
      const webhook = {
        name: 'pods.example.com',
        clientConfig: { url: origin + path, caBundle },
        rules: POD_CREATIONS,
        namespaceSelector: selectorOf(place.namespace),
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      };
      const configuration = { metadata: { name: place.namespace }, webhooks: [webhook] };
      await create(place.port, `${ADMISSION}/${type}webhookconfigurations`, configuration);
    }
    await eventually('the mutation', async () => (await tryPod(place, 'trial')).includes('"injected"'));
  };
}

/** A ValidatingAdmissionPolicy whose expressions read each container's image and variables. */
export const policy: Rule = async (place) => {
  const { port, namespace: name } = place;
  const validations = Array.from({ length: EXPRESSIONS }, (_, i) => ({
    expression:
      i === 0
        ? `object.metadata.name != '${FORBIDDEN_NAME}'`
        : `object.spec.containers.all(c, !c.image.endsWith(':${i}') && !c.env.exists(e, e.name == 'SECRET_${i}'))`,
  }));
  const matchConstraints = { resourceRules: POD_CREATIONS, namespaceSelector: selectorOf(name) };
  await create(port, `${ADMISSION}/validatingadmissionpolicies`, {
    metadata: { name },
    spec: { matchConstraints, validations },
  });
  await create(port, `${ADMISSION}/validatingadmissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, validationActions: ['Deny'] },
  });
  await eventually('the policy', async () => (await tryPod(place, FORBIDDEN_NAME).catch(() => '')) === '');
};

/** A ResourceQuota that the Pods never reach. */
export const quota: Rule = async ({ port, namespace }) => {
  const path = `/api/v1/namespaces/${namespace}/resourcequotas`;
  const hard = { pods: '1M', 'requests.cpu': '1M', 'requests.memory': '1P' };
  await create(port, path, { metadata: { name: 'all' }, spec: { hard } });
  await eventually('the usage', async () => Buffer.concat(await send(`${path}/all`, { port })).includes('"used":'));
};

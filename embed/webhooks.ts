import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LOCAL_PORT } from '../apiserver/api/simulation.ts';
import { at, type Json, textAt } from '../apiserver/scheme/json.ts';
import { freePorts } from '../io/node/free-ports.ts';
import type { KubeClient } from '../kube-client/client.ts';
import { issueServing, type KeyPair } from '../pki/certificate.ts';
import type { LocalServer, ServiceRoute, Webhook, WebhookOptions } from './keelson.d.ts';
import { checkRoute, checkWebhook } from './webhook-options.ts';
import { admissionReviewer, conversionReviewer, type Reviewer, serveReviews } from './webhook-server.ts';

const HOST = '127.0.0.1';
const MERGE = 'application/merge-patch+json';

/** The parts of a cluster that its webhooks need. */
export interface WebhookHost {
  readonly ca: KeyPair;
  readonly directory: string;
  /** Whether the cluster's data outlasts it. */
  readonly isKept: boolean;
  /** Calls `work` with a client of each running API server. */
  readonly withServers: <T>(work: (servers: readonly KubeClient[]) => Promise<T>) => Promise<T>;
}

/** A change of one object. Without a body, it is a deletion. */
interface Write {
  readonly collection: string;
  readonly name: string;
  readonly body?: { readonly type: string; readonly value: object };
}

/** The webhooks and routes of one cluster, which lead to servers on this machine. */
export class Webhooks {
  readonly #host: WebhookHost;
  /** The functions that remove each registration, and those that stop each server. */
  readonly #removals = new Set<() => Promise<void>>();
  readonly #stops = new Set<() => Promise<void>>();
  #count = 0;

  constructor(host: WebhookHost) {
    this.#host = host;
  }

  /** See `addWebhook` in keelson.d.ts. */
  async add(options: WebhookOptions): Promise<Webhook> {
    checkWebhook(options);
    const number = ++this.#count;
    const certificate = await this.#issue(`webhook-${number}`, []);
    const review = reviewerOf(options);
    const server = review && (await serveReviews(review, { ...certificate, port: options.port ?? 0 }));
    const stop = async (): Promise<void> => server?.close();
    this.#stops.add(stop);
    try {
      const port = server?.port ?? options.port ?? (await freePorts(1, HOST))[0] ?? 0;
      const url = `https://${HOST}:${port}${options.path ?? ''}`;
      const clientConfig = { url, caBundle: Buffer.from(certificate.ca).toString('base64') };
      const [write, undo] =
        options.type === 'conversion'
          ? await this.#conversionWrites(options.crd, clientConfig)
          : admissionWrites(options, { name: options.name ?? `webhook-${number}.keelson.test`, clientConfig });
      return { ...certificate, url, port, remove: await this.#register(write, undo, stop) };
    } catch (error) {
      await stop();
      throw error;
    }
  }

  /** See `routeService` in keelson.d.ts. */
  async route(route: ServiceRoute): Promise<LocalServer> {
    checkRoute(route);
    const { namespace = 'default', name, port = (await freePorts(1, HOST))[0] ?? 0 } = route;
    const certificate = await this.#issue(`service-${++this.#count}`, [`${name}.${namespace}.svc`]);
    const annotate = (value: string | null): Write => ({
      collection: `/api/v1/namespaces/${encodeURIComponent(namespace)}/services`,
      name,
      body: { type: MERGE, value: { metadata: { annotations: { [LOCAL_PORT]: value } } } },
    });
    return { ...certificate, port, remove: await this.#register(annotate(String(port)), annotate(null)) };
  }

  /** Stops the servers. Data that is kept loses the registrations, because a later start would call those servers. */
  async close(): Promise<void> {
    if (this.#host.isKept) await Promise.allSettled([...this.#removals].map((remove) => remove()));
    this.#removals.clear();
    await Promise.all([...this.#stops].map((stop) => stop()));
  }

  /** Makes a change, and returns the function that undoes it. */
  async #register(write: Write, undo: Write, stop?: () => Promise<void>): Promise<() => Promise<void>> {
    await this.#host.withServers((servers) => commit(servers, write));
    const remove = async (): Promise<void> => {
      if (!this.#removals.has(remove)) return;
      await this.#host.withServers((servers) => commit(servers, undo, { mayBeGone: true }));
      this.#removals.delete(remove);
      await stop?.();
    };
    this.#removals.add(remove);
    return remove;
  }

  async #conversionWrites(name: string, clientConfig: object): Promise<readonly [Write, Write]> {
    const collection = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    const found = await this.#host.withServers(async ([api]) => api?.send({ path: pathOf({ collection, name }) }));
    // A missing definition is reported by the write.
    const before = at(found?.body as Json, 'spec', 'conversion') ?? null;
    const replace = (value: unknown): Write => ({
      collection,
      name,
      body: { type: 'application/json-patch+json', value: [{ op: 'add', path: '/spec/conversion', value }] },
    });
    return [
      replace({ strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } }),
      replace(before),
    ];
  }

  async #issue(folder: string, names: readonly string[]): Promise<Omit<LocalServer, 'port' | 'remove'>> {
    const { ca, directory } = this.#host;
    const pair = issueServing(ca, { commonName: folder }, [...names, 'localhost', HOST], Date.now());
    const certDir = join(directory, 'webhooks', folder);
    await mkdir(certDir, { recursive: true, mode: 0o700 });
    const files = { 'tls.crt': pair.certificatePem, 'tls.key': pair.keyPem, 'ca.crt': ca.certificatePem };
    for (const [name, text] of Object.entries(files)) await writeFile(join(certDir, name), text, { mode: 0o600 });
    return { cert: pair.certificatePem, key: pair.keyPem, ca: ca.certificatePem, certDir };
  }
}

function reviewerOf(options: WebhookOptions): Reviewer | undefined {
  if (options.handle === undefined) return undefined;
  return options.type === 'conversion'
    ? conversionReviewer(options.handle)
    : admissionReviewer(options.handle, options.type);
}

function admissionWrites(
  { type, handle: _handle, port: _port, path: _path, ...fields }: Exclude<WebhookOptions, { type: 'conversion' }>,
  own: { readonly name: string; readonly clientConfig: object },
): readonly [Write, Write] {
  const kind = type === 'mutating' ? 'MutatingWebhookConfiguration' : 'ValidatingWebhookConfiguration';
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const place = { collection: `/apis/${apiVersion}/${kind.toLowerCase()}s`, name: own.name };
  const webhooks = [{ sideEffects: 'None', admissionReviewVersions: ['v1'], ...fields, ...own }];
  const value = { apiVersion, kind, metadata: { name: own.name }, webhooks };
  return [{ ...place, body: { type: 'application/apply-patch+yaml', value } }, place];
}

const pathOf = ({ collection, name }: Write): string => `${collection}/${encodeURIComponent(name)}`;

/**
 * Makes a change on the first server, and resolves when the caches of all servers have it. Errors: Error with the
 * server's Status as `status`.
 */
async function commit(servers: readonly KubeClient[], write: Write, { mayBeGone = false } = {}): Promise<void> {
  const [api] = servers;
  if (api === undefined) throw new Error('no API server is running');
  const { collection, name, body } = write;
  const answer = await (body === undefined
    ? api.send({ method: 'DELETE', path: pathOf(write) })
    : api.send({
        method: 'PATCH',
        path: `${pathOf(write)}?fieldManager=keelson-webhooks`,
        contentType: body.type,
        body: body.value,
      }));
  if (answer.status === 404 && mayBeGone) return;
  const rejection = (status: unknown): Error => Object.assign(new Error(textAt(status as Json, 'message')), { status });
  if (answer.status >= 300) throw rejection(answer.body);
  // A server answers a list from its cache, once that has caught up with the store.
  const list = `${collection}?fieldSelector=${encodeURIComponent(`metadata.name=${name}`)}`;
  for (const { status, body: found } of await Promise.all(servers.map((server) => server.send({ path: list }))))
    if (status !== 200) throw rejection(found);
}

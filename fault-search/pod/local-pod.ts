import { mkdir, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { expander } from '../../workloads/nodes/container-command.ts';
import type { Launch } from '../replica.ts';
import type { Snapshot } from '../state/entry.ts';
import { argumentsOf, type ContainerContext, filesOf, variablesOf } from './container.ts';
import type { Isolation } from './isolation.ts';
import { createRoot, type Files, updateFiles } from './root.ts';
import { Sandbox } from './sandbox.ts';
import { dialLocal } from './sockets.ts';

/** Where controller-runtime looks for a webhook's certificate by default. */
const CERTIFICATE_DIRECTORY = '/tmp/k8s-webhook-server/serving-certs';
/** The address of the Service `kubernetes` in a private network, and the file that replaces the cluster's DNS. */
const API_SERVICE = { host: '127.0.0.2', port: 443 } as const;
const HOSTS = `127.0.0.1 localhost
${API_SERVICE.host} kubernetes kubernetes.default kubernetes.default.svc kubernetes.default.svc.cluster.local
`;

export interface LocalPodOptions {
  readonly isolation: Isolation;
  /** A new directory for the container's files. */
  readonly root: string;
  readonly apiServer: { readonly url: string; readonly ca: string };
  /** The files for the default directory of certificates, unless a volume provides that. */
  readonly certificate: Readonly<Record<string, string>>;
  /** Variables that replace the container's. */
  readonly overrides: Readonly<Record<string, string>>;
}

/** Gives one replica of the program what a kubelet would give the container of a Pod. */
export class LocalPod {
  readonly #context: ContainerContext;
  readonly #options: LocalPodOptions;
  readonly #mounts: readonly string[];
  #files: Files | undefined;
  #sandbox: Sandbox | undefined;

  constructor(context: ContainerContext, options: LocalPodOptions) {
    this.#context = context;
    this.#options = options;
    // `/tmp` is private anyway, and a volume there must not hide the run's own files.
    this.#mounts = (context.container.volumeMounts ?? [])
      .map(({ mountPath }) => resolve('/', mountPath))
      .filter((path) => path !== '/tmp');
  }

  /** Creates the files and namespaces, and returns how to run the program in them. Errors: CannotTest. */
  async open({ command, env, cwd }: Launch): Promise<Launch> {
    const { isolation, root, apiServer, overrides } = this.#options;
    const { pod, container } = this.#context;
    const { name = '', namespace = '' } = pod.metadata;
    const variables = variablesOf(this.#context, overrides);
    const args = argumentsOf(container, command).map(expander((key) => variables.get(key)));
    await this.#createFiles();
    await writeFile(env['KUBECONFIG'] ?? '', this.#kubeconfig());
    const hostname = pod.spec.hostname || name;
    const own = {
      ...env,
      HOSTNAME: hostname,
      POD_NAME: name,
      POD_NAMESPACE: namespace,
      TMPDIR: isolation === 'none' ? join(root, 'tmp') : '/tmp',
      ...Object.fromEntries([...variables].map(([key, value]) => [key, this.#relocate(value)])),
      PATH: env['PATH'],
      KUBECONFIG: env['KUBECONFIG'],
    };
    const words = [...command, ...args.map((word) => this.#relocate(word))];
    if (isolation === 'none') return { command: words, env: own, cwd };
    const urls = [apiServer.url, ...(env['ETCD_ENDPOINTS']?.split(',') ?? [])].filter((url) => url.startsWith('http'));
    const ports = urls.map((url) => Number(new URL(url).port));
    this.#sandbox = new Sandbox({ isolation, root, hostname, address: pod.status.podIP ?? '' });
    const forwards = ports.map((port) => ({ host: '127.0.0.1', port, to: port }));
    // The program could not listen on that port of all addresses any more.
    if (
      !container.ports?.some(({ containerPort }) => containerPort === API_SERVICE.port) &&
      !words.some((word) => /(?:^|[:=])443$/.test(word))
    )
      forwards.push({ ...API_SERVICE, to: Number(new URL(apiServer.url).port) });
    await this.#sandbox.open(forwards);
    const service = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(ports[0]) };
    return { command: this.#sandbox.wrap(words, cwd), env: { ...own, ...service }, cwd };
  }

  /** Brings the volumes up to date. Errors: CannotTest if a source is missing, and system errors. */
  refresh(objects: Snapshot): void {
    if (this.#files === undefined) return;
    const files = filesOf({ ...this.#context, objects });
    updateFiles(this.#options.root, this.#files, files);
    this.#files = files;
  }

  /** Connects to a port of the Pod, given its number or name. Returns undefined if nothing listens there. */
  async dial(target: string): Promise<Socket | undefined> {
    const port = Number(target) || this.#context.container.ports?.find(({ name }) => name === target)?.containerPort;
    if (port === undefined) return undefined;
    return this.#options.isolation === 'full' ? this.#sandbox?.dial(port) : dialLocal(port);
  }

  async close(): Promise<void> {
    this.#files = undefined;
    await this.#sandbox?.close();
  }

  async #createFiles(): Promise<void> {
    const { isolation, root, certificate } = this.#options;
    const files = filesOf(this.#context);
    // If this machine is a Pod itself, its own credentials must not show.
    const own = [...this.#mounts, dirname(CERTIFICATE_DIRECTORY), '/var/run/secrets'];
    const hosts: Files = new Map(isolation === 'full' ? [['/etc/hosts', Buffer.from(HOSTS)]] : []);
    if (isolation !== 'none') await createRoot(root, [...own, ...hosts.keys()]);
    for (const path of own) if (!files.has(path)) await mkdir(join(root, path), { recursive: true });
    const defaults = Object.entries(this.#mounts.includes(CERTIFICATE_DIRECTORY) ? {} : certificate).map(
      ([name, text]) => [join(CERTIFICATE_DIRECTORY, name), Buffer.from(text)] as const,
    );
    updateFiles(root, new Map(), new Map([...hosts, ...defaults, ...files]));
    this.#files = files;
  }

  /** Without a sandbox, replaces a path in a volume with the file's real path. The text may be `--flag=PATH`. */
  #relocate(text: string): string {
    const { isolation, root } = this.#options;
    const [, flag = '', path = ''] = /^(-[^=]*=)?(\/.*)$/.exec(text) ?? [];
    const isMounted = this.#mounts.some((mount) => `${path}/`.startsWith(`${mount}/`));
    return isolation === 'none' && isMounted ? flag + join(root, path) : text;
  }

  #kubeconfig(): string {
    const { url, ca } = this.#options.apiServer;
    const { pod, token } = this.#context;
    const name = 'keelson';
    return stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster: { server: url, 'certificate-authority-data': btoa(ca) } }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name, namespace: pod.metadata.namespace } }],
      'current-context': name,
    });
  }
}

import assert from 'node:assert/strict';
import { chmod, copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { clientAt } from '../../kit/cluster.ts';
import type { Installation } from '../../kit/installation.ts';
import type { Machine } from '../../kit/masters.ts';
import { output, type RunResult, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { startTrialNode, type TrialNode } from '../trial-node.ts';

export const NAMESPACE = 'shop';
/** The claim of a folder that all Pods share. */
export const SHARED_CLAIM = 'archive';
/** The deadline of a step, which allows for an overloaded machine. */
export const TIMEOUT_MS = 600_000;
const VOLUMES = 16;

/** A master and a node with a real kubelet, containerd, kube-proxy, CoreDNS and local volumes. */
export class Kubernetes {
  readonly master: Machine;
  readonly #installation: Installation;
  #node!: TrialNode;

  constructor(installation: Installation) {
    this.#installation = installation;
    this.master = installation.machines[0] ?? assert.fail('there is no machine');
  }

  /** Starts everything. This process can then reach Pods and Services. */
  async start(): Promise<void> {
    const { network, folder } = this.#installation;
    [, this.#node] = await Promise.all([
      // From 1.37 on, a rolling update itself waits for a Pod that is down, so the chart's check would not be tested.
      this.master.start(['server', '--init', '--apiserver-workers=1', '--emulated-version=1.36']),
      startTrialNode(network, folder),
    ]);
    const [join, proxy] = await Promise.all([
      output(this.master.keelson('token', 'create', '--node')),
      output(this.master.keelson('kubeconfig', '--user=system:kube-proxy', `--server=${this.master.url}`)),
    ]);
    await Promise.all([this.#join(this.#node, { join, proxy }), this.#startDns()]);
    const routes = [this.#node.podCidr, '10.96.0.0/12'].map(
      (range) => `ip route add ${range} via ${this.#node.address}`,
    );
    await output(run('sh', ['-ec', routes.join('\n')]));
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await this.call('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE, labels } });
    await this.#createVolumes();
  }

  /** Sends a request that must succeed, and returns the response. A path without a leading slash is in the namespace. */
  async call(method: string, path: string, object?: object) {
    const full = path.startsWith('/') ? path : `/api/v1/namespaces/${NAMESPACE}/${path}`;
    const { code, body } = await this.master.send(method, full, object);
    assert.ok(code < 300, `${method} ${path}: ${JSON.stringify(body)}`);
    return body;
  }

  helm(...args: readonly string[]): Promise<RunResult> {
    const env = { HOME: this.#installation.folder, KUBECONFIG: join(this.master.dataDir, 'kubeconfig') };
    const common = [`--namespace=${NAMESPACE}`, `--timeout=${TIMEOUT_MS}ms`];
    return run(clientAt('helm/bin/helm'), [...args, ...common], { env, timeoutMs: 2 * TIMEOUT_MS });
  }

  /** Imports an image's archive on the node. */
  async load(archive: string): Promise<void> {
    // The node may be unable to read the checkout.
    const copy = this.#installation.at('image.tar');
    await copyFile(archive, copy);
    const command = `ctr --namespace k8s.io image import --snapshotter "$(cat /run/snapshotter)" ${copy}`;
    await output(this.#node.shell(command));
  }

  /** Gives an image a second name. */
  async tag(image: string, name: string): Promise<void> {
    await output(this.#node.shell(`ctr --namespace k8s.io image tag ${image} ${name}`));
  }

  /** Repeats `check` until its assertions hold, and returns its result. */
  async until<T>(what: string, check: () => Promise<T>): Promise<T> {
    const probe = async () => ({ result: await check() });
    try {
      return (await eventually(what, probe, { timeoutMs: TIMEOUT_MS, everyMs: 500, maxEveryMs: 2000 })).result;
    } catch (error) {
      throw new Error(`${error}\n${await this.describe()}`);
    }
  }

  /** Returns the Pods, the warnings and the end of each container's log. */
  async describe(): Promise<string> {
    const commands = [
      'get pods,pvc -o wide',
      'get events --field-selector=type=Warning,reason!=Unhealthy',
      'logs -l app.kubernetes.io/name --tail=20 --prefix',
    ];
    const results = await Promise.all(commands.map((line) => this.master.kubectl(`-n ${NAMESPACE} ${line}`)));
    return results.map(({ stdout, stderr }) => stdout + stderr).join('\n');
  }

  async #join(node: TrialNode, { join, proxy }: { readonly join: string; readonly proxy: string }): Promise<void> {
    const { network } = this.#installation;
    // A kubelet updates a Pod's ConfigMaps only when it syncs the Pod, by default once a minute.
    const settings = `clusterDNS: [${network.outside.address}]\nsyncFrequency: 5s\n`;
    await output(node.shell('cat >> /etc/kubernetes/kubelet.d/trial.conf', settings));
    await output(node.shell('cat > /run/new; mv /run/new /etc/kubernetes/kube-proxy.conf', proxy));
    const commands = [
      `for i in $(seq ${VOLUMES}); do mkdir -p /var/lib/volumes/$i/lost+found; done`,
      `${join.trim()} --ignore-preflight-errors=SystemVerification`,
    ];
    await output(node.shell(commands.join('\n')));
  }

  /** CoreDNS runs beside the node, which saves its image and a Pod. */
  async #startDns(): Promise<void> {
    const { network, folder, at } = this.#installation;
    await output(run('tar', ['-C', folder, '-xf', clientAt('machines/layer.tar'), './opt/coredns']));
    const kubeconfig = join(this.master.dataDir, 'kubeconfig');
    const others = 'template ANY ANY . {\nrcode NXDOMAIN\n}';
    const zones = `cluster.local {\nkubernetes {\nkubeconfig ${kubeconfig}\n}\n}\n. {\n${others}\n}\n`;
    await writeFile(at('Corefile'), zones);
    await network.outside.start(at('opt/coredns'), ['-conf', at('Corefile')]).waitFor(/CoreDNS-/, TIMEOUT_MS);
  }

  /** A volume whose claim is deleted is never bound again. */
  async #createVolumes(): Promise<void> {
    await this.call('POST', '/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    const capacity = { storage: '8Gi' };
    const create = (name: string, spec: object) =>
      this.call('POST', '/api/v1/persistentvolumes', { metadata: { name }, spec: { capacity, ...spec } });
    const { name } = this.#node;
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }];
    for (let i = 1; i <= VOLUMES; i++)
      await create(`${name}-${i}`, {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'local',
        local: { path: `/var/lib/volumes/${i}` },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
      });
    const path = this.#installation.at('shared');
    await mkdir(path);
    await chmod(path, 0o777);
    const shared = { accessModes: ['ReadWriteMany'], storageClassName: 'shared' };
    await create('shared', { ...shared, hostPath: { path } });
    const spec = { ...shared, resources: { requests: capacity } };
    await this.call('POST', 'persistentvolumeclaims', { metadata: { name: SHARED_CLAIM }, spec });
  }
}

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { clientAt, KEELSON } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { WAIT } from './application.ts';
import type { SystemdMachine } from './machine.ts';
import type { Machines } from './rack.ts';

/** Argo CD's controller, which keeps the ConfigMap `synced` as a Git repository has it. */
export interface Argo {
  /** Commits a value, and waits until the cluster has it. */
  deliver(value: string): Promise<void>;
  /** Kills its programs, whose polls cost CPU time. */
  stop(): Promise<void>;
}

const GROUP = 'argoproj.io';
const REPOSITORY = 'git://127.0.0.1/manifests';

/** Starts Argo CD's programs beside the machines, behind a balancer for `masters`. They end with the machines. */
export async function startArgo(machines: Machines, masters: readonly SystemdMachine[]): Promise<Argo> {
  const [master, home, { outside }] = [machines.get('m1'), join(machines.folder, 'argo'), machines];
  const [programs, cwd] = [clientAt('argocd/bin'), join(home, 'manifests')];
  const env = { HOME: home, TMPDIR: home, KUBECONFIG: join(home, 'kubeconfig'), ARGOCD_GPG_ENABLED: 'false' };
  const git = (...args: string[]) =>
    output(run('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], { cwd, env }));
  const apply = (items: readonly object[]) =>
    eventually(
      'the objects',
      () => master.type('kubectl apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
      WAIT,
    );
  await mkdir(cwd, { recursive: true });
  await git('init');
  await writeFile(env.KUBECONFIG, master.read('/home/admin/.kube/config'));
  await apply(['Application', 'AppProject'].map(definitionOf));
  await apply(OBJECTS);
  const servers = masters.map(({ address }) => `https://${address}:6443`).join();
  const gitDaemon = `${(await git('--exec-path')).trim()}/git-daemon`;
  const services = [
    outside.start(process.execPath, [KEELSON, 'balance', '--listen=127.0.0.1:7443', `--servers=${servers}`]),
    outside.start(gitDaemon, ['--export-all', `--base-path=${home}`, '--listen=127.0.0.1']),
    outside.start(join(programs, 'redis-server'), ['--bind', '127.0.0.1', '--save', ''], { cwd: home }),
  ];
  const start = (name: string, ...args: string[]) =>
    outside.start(join(programs, 'argocd'), ['--redis=127.0.0.1:6379', ...args], {
      env: { ...env, ARGOCD_BINARY_NAME: name, ARGOCD_FAKE_IN_CLUSTER: 'true' },
    });
  const parts = [
    start('argocd-repo-server', '--revision-cache-expiration=2s'),
    start('argocd-application-controller', '--repo-server=127.0.0.1:8081', '--app-resync=60', '--app-resync-jitter=0'),
  ];
  const about = (): string => parts.map((part) => part.errors().slice(-3_000)).join('\n');
  return {
    async deliver(value) {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'synced' }, data: { value } };
      await writeFile(join(cwd, 'synced.json'), JSON.stringify(object));
      await git('add', '.');
      await git('commit', '--message', value);
      const get = 'kubectl get configmap/synced application/synced -o jsonpath={..data.value},{..status.sync.status}';
      // The annotation is what a webhook of the repository sets. It saves frequent polls between the deliveries.
      const refresh = 'kubectl annotate --overwrite application/synced argocd.argoproj.io/refresh=normal >&2';
      const isSynced = async () => (await master.type(`${refresh}; ${get}`)) === `${value},Synced`;
      await eventually(`Argo CD's delivery of ${value}`, isSynced, { ...WAIT, everyMs: 3_000, about });
    },
    async stop() {
      await Promise.all([...parts, ...services].map((each) => each.stop('SIGKILL')));
    },
  };
}

/** The package has no manifests, so the kinds have no schemas. */
function definitionOf(kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1alpha1', served: true, storage: true, schema }];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: { group: GROUP, scope: 'Namespaced', names: { kind, plural }, versions },
  };
}

const labels = { 'app.kubernetes.io/part-of': 'argocd' };
const destination = { server: 'https://kubernetes.default.svc', namespace: 'default' };
const OBJECTS = [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'argocd-cm', labels } },
  {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'argocd-secret', labels },
    stringData: { 'server.secretkey': 'test' },
  },
  {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'AppProject',
    metadata: { name: 'default' },
    spec: { sourceRepos: [REPOSITORY], destinations: [destination] },
  },
  {
    apiVersion: `${GROUP}/v1alpha1`,
    kind: 'Application',
    metadata: { name: 'synced' },
    spec: {
      project: 'default',
      source: { repoURL: REPOSITORY, path: '.' },
      destination,
      syncPolicy: { automated: { selfHeal: true } },
    },
  },
];

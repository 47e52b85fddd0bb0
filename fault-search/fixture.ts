import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '../base/assert.ts';
import type { Cluster } from '../embed/keelson.d.ts';
import { startCluster } from '../embed/start-cluster.ts';
import type { InterceptorHooks } from '../fault-injection/api-interceptor.ts';
import type { Faults } from '../fault-injection/types.d.ts';
import { freePorts } from '../io/node/free-ports.ts';
import { Activity } from './activity.ts';
import type { Finding } from './finding.ts';
import { createHome, isolatedEnvironment } from './isolation.ts';
import { Leadership } from './leadership.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { Observer } from './observer.ts';
import { type ExecScript, scriptedExec } from './pod/exec.ts';
import { Installation } from './pod/installation.ts';
import { PROGRAM_NODE } from './pod/release.ts';
import { cannotStart } from './prepare.ts';
import { ProcessGroup } from './process-group.ts';
import { Redactor } from './redact.ts';
import { Replica, type ReplicaOptions } from './replica.ts';
import type { Settings } from './settings.ts';
import { firstRevision } from './state/revisions.ts';
import { Timeline } from './timeline.ts';

/** Makes the program an administrator. Unlike `system:masters`, its group is subject to priority and fairness. */
const PROGRAM_GROUP = 'keelson-chaos-programs';
const PROGRAM_BINDING = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  metadata: { name: PROGRAM_GROUP },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: PROGRAM_GROUP }],
};

/** With other authorizers than the default ones, only `system:masters` is sure to have all rights. */
const needsBinding = ({ deploy, apiServerFlags }: Settings): boolean =>
  deploy === undefined && !Object.keys(apiServerFlags).some((flag) => flag.startsWith('authorization-'));

/** Everything that exists for one run: a new cluster, the processes that use it, and what is known about them. */
export class Fixture {
  readonly settings: Settings;
  readonly cluster: Cluster;
  readonly timeline = new Timeline();
  readonly leadership = new Leadership();
  readonly redactor = new Redactor();
  readonly activity: Activity;
  readonly observer: Observer;
  readonly replicas: Replica[] = [];
  /** Aborted when the run is cancelled or over. */
  readonly signal: AbortSignal;
  /** Set when the program has exited without a reason. That decides the run, so `until` stops waiting. */
  exited: Finding | undefined;
  /** Present with `--deploy`. */
  installation: Installation | undefined;
  readonly #closed = new AbortController();
  readonly #commands: ProcessGroup[] = [];
  readonly #environments = new Map<string, NodeJS.ProcessEnv>();
  #lastExclusive: Promise<unknown> = Promise.resolve();

  /** Errors: CannotTest if the manifests or the API server's flags are rejected. */
  static async start(settings: Settings, members: number, signal: AbortSignal): Promise<Fixture> {
    const { nodes, manifests, apiServerFlags: flags, deploy, exec, prepared } = settings;
    const release = await deploy?.release();
    const image = await settings.fork?.();
    let fixture: Fixture | undefined;
    const script: ExecScript = async (call) => {
      assert(fixture !== undefined, 'a cluster has no clients before its fixture exists');
      return fixture.shell('exec', exec, call);
    };
    const hooks: InterceptorHooks = {
      staysPaused: true,
      skipsFaultCheck: true,
      senderOf: ({ request }) => fixture?.installation?.replicaOf(request.headers.authorization),
      filter: scriptedExec(exec === '' ? undefined : script, () =>
        settings.note('a call of pods/exec failed, because no container runs; --exec scripts the responses'),
      ),
    };
    const options = { members, nodes, manifests: prepared ? [] : manifests, flags, faults: true };
    const initial = { revision: firstRevision(), rows: prepared?.rows ?? [] };
    const cluster = await startCluster(options, hooks, image, initial).catch(cannotStart);
    fixture = new Fixture(settings, cluster, signal);
    try {
      if (prepared !== undefined) await cluster.apply(prepared.manifests).catch(cannotStart);
      if (needsBinding(settings)) await cluster.apply(PROGRAM_BINDING);
      if (deploy && release) fixture.installation = new Installation(fixture, release, deploy.isolation);
      if (deploy && image?.nodes.every(({ name }) => name !== PROGRAM_NODE.metadata.name))
        await cluster.apply(PROGRAM_NODE);
      await fixture.installation?.apply();
      return fixture;
    } catch (error) {
      await fixture.close();
      throw error;
    }
  }

  private constructor(settings: Settings, cluster: Cluster, signal: AbortSignal) {
    this.settings = settings;
    this.cluster = cluster;
    this.signal = this.#closed.signal;
    const cancel = (): void => this.#closed.abort(signal.reason);
    signal.addEventListener('abort', cancel, { signal: this.signal });
    if (signal.aborted) cancel();
    this.activity = new Activity(this.timeline, settings.ignore);
    this.observer = new Observer(
      cluster.etcdEndpoints,
      (change) => {
        this.activity.noteChange(change);
        this.leadership.noteChange(change);
        if (change.after === undefined) return;
        this.redactor.note(change.after);
        this.installation?.noteChange(change.after);
      },
      this.signal,
    );
  }

  get faults(): Faults {
    return this.cluster.faults;
  }

  /** Waits until a condition holds, and reports whether it did in time. Errors: the signal's reason. */
  async until(condition: () => boolean, withinMs: number): Promise<boolean> {
    const endMs = this.timeline.clock.now() + withinMs;
    while (!condition()) {
      if (this.timeline.clock.now() > endMs || this.exited !== undefined) return false;
      await this.pause(RUNNER_LIMITS.pollMs);
    }
    return true;
  }

  /** Errors: the signal's reason. */
  async pause(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.signal }).catch(() => this.signal.throwIfAborted());
  }

  /** Runs work after the work of earlier calls has finished. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    const next = this.#lastExclusive.then(work);
    this.#lastExclusive = next.catch(() => undefined);
    return next;
  }

  /** Creates the replicas of the program, without starting them. */
  async addReplicas(onExit: ReplicaOptions['onExit']): Promise<void> {
    const { program, replicas, directory: cwd } = this.settings;
    await this.installation?.complete();
    const portsEach = program.join(' ').split('{port}').length - 1;
    const ports = [...(await freePorts(replicas * portsEach, '127.0.0.1'))];
    for (let i = 1; i <= replicas; i++) {
      const name = `replica-${i}`;
      const env: NodeJS.ProcessEnv = {
        ...(await this.#environmentOf(name, needsBinding(this.settings) ? PROGRAM_GROUP : undefined)),
        POD_NAME: name,
        POD_NAMESPACE: 'default',
        ...this.settings.env,
      };
      const values: Readonly<Record<string, string | undefined>> = {
        kubeconfig: env['KUBECONFIG'],
        etcd: env['ETCD_ENDPOINTS'],
        replica: name,
      };
      const command = program.map((word) =>
        word.replace(/\{(kubeconfig|etcd|replica|port)\}/g, (_, key: string) => values[key] ?? String(ports.pop())),
      );
      const launch = (await this.installation?.admit(name, { command, env, cwd })) ?? { command, env, cwd };
      this.replicas.push(new Replica({ name, ...launch, timeline: this.timeline, onExit }));
    }
  }

  /** Starts a shell command as a user. It is killed at the end of the run. */
  async shell(user: string, command: string, call?: Parameters<ExecScript>[0]): Promise<ProcessGroup> {
    const own = this.#environments.get(user) ?? (await this.#environmentOf(user));
    this.#environments.set(user, own);
    const env = { ...own, ...call?.env };
    this.signal.throwIfAborted();
    const onLine = (text: string): void => this.timeline.add({ kind: 'output', source: user, text });
    const words = ['/bin/sh', '-c', command, ...(call ? [user, ...call.args] : [])];
    const group = new ProcessGroup(words, { env, cwd: this.settings.directory, onLine, streams: call?.streams });
    this.#commands.push(group);
    return group;
  }

  async close(): Promise<void> {
    this.#closed.abort(new Error('the run is over'));
    await Promise.all([
      ...this.replicas.map((replica) => replica.stop()),
      ...this.#commands.map((group) => group.kill()),
    ]);
    await this.installation?.close();
    await this.observer.close();
    await this.cluster.stop();
  }

  async #environmentOf(user: string, group = 'system:masters'): Promise<NodeJS.ProcessEnv> {
    const kubeconfig = await this.cluster.kubeconfigOf({ name: user, groups: [group] });
    const endpoints = (await this.faults.etcdEndpointsOf(user)).join(',');
    // The cluster removes its directory when it stops.
    const scratch = join(dirname(kubeconfig), 'scratch');
    await mkdir(scratch, { recursive: true });
    const home = `${kubeconfig}.home`;
    await createHome(home, kubeconfig);
    return {
      ...isolatedEnvironment(process.env, { home, kubeconfig }),
      ...this.settings.env,
      KUBECACHEDIR: join(dirname(kubeconfig), 'kubectl-cache'),
      ETCD_ENDPOINTS: endpoints,
      ETCDCTL_ENDPOINTS: endpoints,
      KEELSON_CHAOS_DIR: scratch,
    };
  }
}

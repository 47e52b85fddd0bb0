import { Components } from '../../server/components.ts';
import type { Cluster, ClusterOptions, ClusterUser, LocalServer, ServiceRoute, WebhookOptions } from '../keelson.d.ts';
import { readManifests } from '../manifest-files.ts';
import { type Check, paths } from '../options.ts';
import { startCluster } from '../start-cluster.ts';
import { clockMethods } from './clock-methods.ts';
import { faultMethods } from './fault-methods.ts';
import { checkedLater, type Method, type Methods, method } from './method.ts';

/** One cluster of `startCluster`, which a client starts and controls. */
export interface ControlledCluster {
  readonly methods: Methods;
  /** Stops the cluster, even if it is still starting. */
  stop(): Promise<void>;
}

const isNumber: Check = (value) => (typeof value === 'number' ? undefined : 'a number');

/** Returns the public object of `startCluster` as methods. The cluster runs once `start` has been called. */
export function controlCluster(): ControlledCluster {
  const components = new Components();
  let state: 'new' | 'starting' | Cluster = 'new';
  const start = async (options: ClusterOptions): Promise<object> => {
    if (state !== 'new') throw new TypeError('start was already called: each cluster needs its own process');
    state = 'starting';
    state = await components.start(
      () => startCluster({ faults: true, ...options }),
      (started) => started.stop(),
    );
    const { kubeconfig, url, balancerUrl, urls, etcdEndpoints, ca, fork } = state;
    return { kubeconfig, url, balancerUrl, urls, etcdEndpoints, ca, fork };
  };
  const cluster = (): Cluster => {
    if (typeof state === 'string') throw new TypeError('the cluster has not started');
    return state;
  };
  const methods = {
    start,
    ...plainMethods(cluster),
    ...localServerMethods(cluster),
    ...clockMethods(cluster),
    ...faultMethods(() => cluster().faults),
  };
  return { methods, stop: () => components.stop() };
}

function plainMethods(cluster: () => Cluster): Methods {
  const ofMember = (run: (index: number) => Promise<void>): Method =>
    method<{ index: number }>({ index: isNumber }, ({ index }) => run(index), { required: ['index'] });
  return {
    kubeconfigOf: method<ClusterUser>({ name: checkedLater, groups: checkedLater }, (user) =>
      cluster().kubeconfigOf(user),
    ),
    apply: method<{ manifests: string | object }>({ manifests: checkedLater }, ({ manifests }) =>
      cluster().apply(manifests),
    ),
    applyFiles: method<{ paths: string | readonly string[] }>(
      { paths },
      async (args) => cluster().apply(await readManifests([args.paths].flat())),
      { required: ['paths'] },
    ),
    stopMember: ofMember((index) => cluster().stopMember(index)),
    startMember: ofMember((index) => cluster().startMember(index)),
  };
}

function localServerMethods(cluster: () => Cluster): Methods {
  const registered = new Map<number, LocalServer>();
  let lastId = 0;
  const withId = (server: LocalServer): object => {
    const id = ++lastId;
    registered.set(id, server);
    return { id, ...server };
  };
  const remove = async ({ id }: { readonly id: number }): Promise<void> => {
    if (!Number.isInteger(id) || id < 1 || id > lastId) throw new RangeError(`there is no webhook or route ${id}`);
    await registered.get(id)?.remove();
    registered.delete(id);
  };
  return {
    addWebhook: async (options) => withId(await cluster().addWebhook(options as WebhookOptions)),
    routeService: async (route) => withId(await cluster().routeService(route as ServiceRoute)),
    removeServer: method({ id: isNumber }, remove, { required: ['id'] }),
  };
}

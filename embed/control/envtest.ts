import { ApiError } from '../../apiserver/errors.ts';
import type { Exchange, Filter } from '../../apiserver/filters/exchange.ts';
import { bytesReply, type Reply } from '../../apiserver/handlers/reply.ts';
import type { ApiServer } from '../../apiserver/server.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { apiInterceptor } from '../../fault-injection/api-interceptor.ts';
import { Injector } from '../../fault-injection/injector.ts';
import type { RunOptions } from '../../server/apiserver/run.ts';
import type { Cluster } from '../keelson.d.ts';
import { EMBED_LIMITS } from '../limits.ts';
import { checkAdvance } from '../options.ts';
import { type World, worldOf } from '../world.ts';
import { clockMethods } from './clock-methods.ts';
import { EnvtestInstance, envtestPlane } from './envtest-plane.ts';
import { faultMethods } from './fault-methods.ts';
import { type ControlAddress, serveMethods } from './server.ts';

/** The API server's path that returns the address of the control interface. */
const ADDRESS_PATH = '/keelson/control';

/**
 * Starts the API server of `keelson envtest --allow-faults`, with faults, a clock that can be advanced, and their control
 * interface. `run` is called again after each fault that has stopped the server. Errors: those of `run`.
 */
export async function startEnvtestServer(
  kv: KvClient,
  run: (kv: KvClient, options: RunOptions) => Promise<ApiServer>,
): Promise<Pick<ApiServer, 'close'>> {
  const world = worldOf(undefined, {
    connections: () => instance.connections(),
    revision: async () => (await kv.status({ timeoutMs: EMBED_LIMITS.requestMs })).header?.revision ?? 0,
  });
  // The controllers of an embedded server share its process, and thus its clock.
  const instance: EnvtestInstance = new EnvtestInstance(kv, () =>
    run(world.activity.counted(kv), { ...world.serverIo, isEmbedded: true, interceptor }),
  );
  const injector = new Injector(envtestPlane(instance));
  const control = await serveMethods({ ...clockMethods(() => clockOf(world)), ...faultMethods(() => injector) });
  const intercept = apiInterceptor(injector.linkOf(0));
  const interceptor: Filter = async (exchange, next) =>
    exchange.info.path === ADDRESS_PATH ? serveAddress(exchange, control.address) : intercept(exchange, next);
  const close = async (): Promise<void> => {
    control.close();
    await injector.close();
    await instance.stop();
  };
  try {
    await instance.start();
    return { close };
  } catch (error) {
    await close();
    throw error;
  }
}

const clockOf = ({ clock }: World): Pick<Cluster, 'advance' | 'now'> => ({
  now: () => new Date(clock.wallMs()),
  advance: async (ms) => {
    checkAdvance(ms);
    await clock.advance(ms);
  },
});

function serveAddress({ user }: Exchange, address: ControlAddress): Reply {
  if (!user.groups.includes('system:masters'))
    throw new ApiError(403, 'Forbidden', 'only a member of system:masters may control this server');
  return bytesReply(200, 'application/json', JSON.stringify(address));
}

import { sleep } from '../../io/timers.ts';
import { KubeClient } from '../kubernetes/client.ts';
import { Informer } from '../kubernetes/informer.ts';
import { apiUrlOf, type Box } from './lab.ts';
import type { Credential, Life } from './life.ts';

const SECRETS = { resource: { root: '/api/v1', plural: 'secrets' }, namespace: 'default', name: '' };
export const SECRETS_PATH = '/api/v1/namespaces/default/secrets';

/** Starts a writer of Secrets, informers that never restart, and users of revoked certificates. */
export function startClients(life: Life, signal: AbortSignal): readonly Informer[] {
  const { lab, prng } = life;
  const { clock } = lab;
  const time = {
    nowMs: () => clock.nowMs(),
    wallMs: () => clock.wallMs(),
    sleep: (delayMs: number) => sleep(clock, delayMs),
  };
  const cluster = {
    members: [],
    apiservers: lab.boxes.map(apiUrlOf),
    credentials: undefined,
    time,
    connect: () => lab.transport,
  };
  const write = async (): Promise<void> => {
    const name = `s${life.nextNumber()}`;
    const outcome = await new KubeClient(cluster, prng.between(0, 9)).create(SECRETS, {
      metadata: { name },
      data: { value: btoa(name) },
    });
    if (outcome.type === 'done') life.writes.push({ name, revision: outcome.value.resourceVersion });
  };
  const intrude = (): Promise<unknown> =>
    checkRejected(
      life,
      life.enforced.slice(-1),
      life.masters.filter(({ history }) => !history.isLeaving),
    );
  for (const [work, pauseMs] of [
    [write, 5000],
    [intrude, 1000],
  ] as const)
    void (async () => {
      for (; !signal.aborted; await sleep(clock, pauseMs * prng.unit())) await work();
    })();
  return (['list', 'stream'] as const).map((mode, i) => {
    const informer = new Informer(new KubeClient(cluster, i), SECRETS, { mode, prng });
    void informer.run(signal);
    return informer;
  });
}

/** Reports a violation for each credential with which a box serves the Secrets. */
export async function checkRejected(
  { lab }: Life,
  credentials: readonly Credential[],
  boxes: readonly Box[],
): Promise<void> {
  const ask = async (box: Box, credential: Credential): Promise<void> => {
    const request = { url: apiUrlOf(box) + SECRETS_PATH, timeoutMs: 3000 };
    const response = await lab.send({ ...credential, isInsecure: true }, request).catch(() => undefined);
    if (response?.status === 200) lab.fail(`${box.name} accepts the withdrawn certificate of ${credential.user}`);
  };
  await Promise.all(boxes.flatMap((box) => credentials.map((credential) => ask(box, credential))));
}

/** Returns the objects in an informer's cache, each as `name@resourceVersion`. */
export function cacheOf({ steps }: Informer): readonly string[] {
  const cache = new Map<string, number>();
  for (const step of steps) {
    if (step.type === 'list') cache.clear();
    for (const { name, resourceVersion } of step.type === 'list'
      ? step.objects
      : step.type === 'event'
        ? [step.object]
        : [])
      cache.set(name, resourceVersion);
    if (step.type === 'event' && step.kind === 'DELETED') cache.delete(step.object.name);
  }
  return [...cache].map((entry) => entry.join('@')).sort();
}

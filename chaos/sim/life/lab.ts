import type { Controls, Lab } from '../../life/lab.ts';
import { playLife, sizeOf } from '../../life/story.ts';
import { SimTransport, type Station } from '../api-servers/transport.ts';
import type { World } from '../world.ts';
import { startBalancer } from './balancer.ts';
import { SimBox } from './box.ts';
import { Invariants } from './invariants.ts';
import { Process } from './process.ts';
import { findScript } from './scripts.ts';
import { Site } from './site.ts';
import { connectStore } from './store-client.ts';

const LONGEST_LIFE_MS = 3_600_000;
const DAY_MS = 86_400_000;

/** Plays the life of the world's seed on simulated machines. */
export async function simulateLife(world: World): Promise<void> {
  let isDone = false;
  const { seed, procedures, script } = world.plan;
  playLife(
    createLab(new Site(world)),
    seed,
    script === undefined ? procedures : findScript(script, world.network),
  ).then(
    () => {
      isDone = true;
    },
    (error: Error) => world.violations.push(`the run broke: ${error.stack}`),
  );
  if (!(await world.until(() => isDone, LONGEST_LIFE_MS))) world.violations.push('the life did not end');
}

function createLab(site: Site): Lab {
  const { world, clock, prng } = site;
  const observer = new Invariants(site);
  const boxes = Array.from(
    { length: sizeOf(world.plan.seed) + 2 },
    (_, i) => new SimBox(site, { number: i + 1, observer }),
  );
  const user = { address: 'user', process: new Process(clock), isSpared: true };
  const cancels: (() => void)[] = [];
  const stationAt = (host: string): Station => {
    const box = boxes.find(({ address, history }) => host.startsWith(`${address}:`) && !history.isReplaced);
    return {
      member: { awake: async () => undefined },
      server: box && site.listeners.has(host) ? observer.servers.get(box) : undefined,
    };
  };
  return {
    clock,
    boxes,
    archiveUrl: 'file:///archive',
    kms: site.kms,
    controls: createControls(site),
    transport: new SimTransport(world.clock, prng, stationAt),
    faults: {
      isolate: ({ address }) => {
        site.disturbedMs = clock.nowMs() + 30_000;
        world.network.partition(
          [address],
          boxes.map((box) => box.address).filter((other) => other !== address),
        );
        cancels.push(clock.after(30_000 * prng.unit(), () => world.network.reconnect(address)));
      },
      'soon cut the power of': (box) =>
        (box as SimBox).volume.disk.tripIn(
          prng.between(1, 400),
          () => box.isActive && box.powerOff().then(() => box.start()),
        ),
      'stop the KMS plugin of': ({ address }) => site.kms.faults.set(address, () => []),
      'kill the API server of': (box) => observer.servers.get(box)?.run.kill(),
      'fail the archive of all and': () => {
        site.buckets.faults.failed = prng.pick([0.1, 1]);
      },
      'let another store accept only the CAs of': (box) => {
        const server = observer.servers.get(box);
        if (server?.run.isOver === false) site.otherStoreCa = server.authorities['store-ca.crt'];
      },
      // Certificates are renewed after 329 days, and expire after 365.
      'let months pass for all and': () => {
        site.wallOffsetMs += prng.pick([40, 340, 400, 800]) * DAY_MS;
      },
    },
    send: (access, request) => site.send(user, access, request),
    connect: (options) => connectStore(site, user, options),
    heal: ({ disturbsSteps }) => {
      for (const cancel of cancels.splice(0)) cancel();
      world.network.heal();
      site.kms.faults.clear();
      for (const { volume } of boxes) volume.disk.heal();
      [site.disturbsSteps, site.otherStoreCa, site.buckets.faults.failed] = [disturbsSteps, undefined, 0];
    },
    skip: async (durationMs) => {
      site.wallOffsetMs += durationMs;
    },
    note: (line) => site.note(() => line),
    fail: (text) => world.violations.push(text),
  };
}

const createControls = (site: Site): Controls => ({
  partition: (...groups) => {
    const [group = [], rest = []] = groups.map((places) => places.map(({ address }) => address));
    site.note(() => `! cut off ${groups.map((places) => places.map(({ name }) => name).join(', ')).join(' from ')}`);
    site.disturbedMs = site.clock.nowMs();
    site.world.network.partition(group, rest);
  },
  drain: () => site.world.clock.sleep(Math.max(0, site.delayedUntilMs + 1000 - site.clock.nowMs())),
  disturbCall: ({ address }, method, fault) =>
    new Promise((resolve) => site.aimedFaults.set(`${fault} ${address} ${method}`, resolve)),
  untilWriting: (box, paths) => (box as SimBox).volume.untilWriting(paths),
  setClockSkew: (box, skewMs) => {
    site.note(() => `! the clock of ${box.name} is off by ${skewMs / 1000} s`);
    (box as SimBox).skewMs = skewMs;
  },
  destroyArchive: (url) => {
    site.note(() => `! ${url} is lost for good`);
    site.buckets.destroy(url);
  },
  delayArchive: ({ address }, delayMs) => void site.buckets.delays.set(address, delayMs),
  memberStarts: ({ address }) => site.openings.get(`${address}:2379`) ?? 0,
  startBalancer: ({ address }, servers) => startBalancer(site, address, servers),
});

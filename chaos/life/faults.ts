import { sleep } from '../../io/timers.ts';
import { AlarmAction, AlarmType } from '../../proto/gen/etcd.ts';
import { CALL } from '../../server/host/limits.ts';
import type { Box } from './lab.ts';
import type { Life } from './life.ts';
import { withStore } from './life.ts';
import { PRESHARED_TOKEN } from './membership.ts';

/** The faults that every lab has. Each returns when it has begun or ended. */
export const FAULTS: Readonly<Record<string, (life: Life, box: Box) => Promise<unknown>>> = {
  reboot: (life, box) => reboot(life, box, () => life.pause(10_000)),
  'switch off': (_, box) => box.powerOff(),
  'reboot all masters and': (life) => Promise.all(life.masters.map((box) => reboot(life, box, () => life.pause(5000)))),
  'delete a file of': (life, box) => box.remove(life.prng.pick(REPAIRABLE)),
  'delete the log of': (life, box) => damage(life, box, () => box.remove('store/wal')),
  'delete the keys of': (life, box) => damage(life, box, () => box.remove('pki')),
  'put an old disk into': (life, box) => damage(life, box, async () => life.images.get(box)?.()),
  'fill the store of all and': async (life) => {
    await setFull(life, { isFull: true });
    await life.pause(40_000);
    await setFull(life, { isFull: false });
  },
  reinstall: async (life, box) => box.flags['token'] === PRESHARED_TOKEN && damage(life, box, () => box.erase()),
};

/** Tries to raise or clear the alarm of a full store, which is much cheaper than filling it. */
export function setFull(life: Life, { isFull }: { readonly isFull: boolean }): Promise<unknown> {
  life.lab.note(`! the store is ${isFull ? 'full' : 'no longer full'}`);
  const action = isFull ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE;
  const done = withStore(life.lab, life.prng.pick(life.hosts), (kv) =>
    kv.alarm({ action, memberID: 1n, alarm: AlarmType.NOSPACE }, CALL),
  );
  return life.unlessAbandoned(done.catch(() => undefined));
}

/** The files that a master repairs by itself. */
const REPAIRABLE = [
  ...['master.json', 'kubeconfig', 'settings'],
  ...['ca.key', 'seal.key', 'store-ca.crt', 'admin.crt', 'store-peer.key', 'cluster.json', 'revoked.json'].map(
    (name) => `pki/${name}`,
  ),
];

async function reboot(life: Life, box: Box, meanwhile: () => Promise<unknown>): Promise<void> {
  if (!box.isActive) return;
  const { epoch } = life;
  await box.powerOff();
  await life.unlessAbandoned(meanwhile());
  // Real processes take a while to exit, and a disaster may have switched the cluster off for good in that time.
  if (life.epoch === epoch) box.start();
}

/** Raft tolerates a member that forgets its entries only while the others are sound. */
async function damage(life: Life, box: Box, destroy: () => Promise<unknown>): Promise<void> {
  const sound = life.masters.filter(({ isReady, history }) => isReady && !history.isDamaged && !history.isLeaving);
  if (sound.length < Math.max(3, life.masters.length)) return;
  box.history.isDamaged = true;
  await reboot(life, box, () => destroy().then(() => sleep(life.lab.clock, 3000)));
}

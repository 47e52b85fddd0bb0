import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { PEER_LIMITS } from '../../member/limits.ts';
import { startMember } from '../../member/member.ts';
import { MemberRemovedError, unmarkRemoved } from '../../member/start/removed.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, type RealCluster, realIo, runningCluster } from './kit.ts';

after(destroyClusters);

async function force(cluster: RealCluster, name: string): Promise<void> {
  await cluster.kill(name);
  cluster.members.set(name, await startMember({ ...cluster.config(name), forceNewCluster: true }, realIo()));
}

async function writeOnEach(cluster: RealCluster, names: readonly string[]): Promise<void> {
  for (const key of names)
    await until(() =>
      cluster
        .client(key)
        .put({ ...EMPTY_PUT_REQUEST, key })
        .catch(() => undefined),
    );
}

async function assertContinue(cluster: RealCluster, names: readonly string[]): Promise<void> {
  await until(() => names.every((name) => cluster.member(name).splitOffPeers.length === 1));
  await writeOnEach(cluster, names);
}

/** Returns a cluster that has had its leader for longer than an election. */
async function settledCluster(size: number): Promise<RealCluster> {
  const cluster = await runningCluster(size);
  await writeOnEach(cluster, cluster.names);
  await pause(1500);
  return cluster;
}

describe('a member that forces a new cluster', { concurrency: true, timeout: 90_000 }, () => {
  for (const role of ['leader', 'follower'])
    test(`was the ${role}: the running majority continues, also after it restarts`, async () => {
      const cluster = await settledCluster(3);
      const leader = await cluster.leader();
      const forced = cluster.names.find((name) => (name === leader) === (role === 'leader')) ?? '';
      const majority = cluster.names.filter((name) => name !== forced);
      await force(cluster, forced);
      await assertContinue(cluster, majority);
      await pause(2 * PEER_LIMITS.lastBackoffMs);
      for (const name of majority)
        assert.equal(cluster.events.get(name)?.filter(({ type }) => type === 'peerSeceded').length, 1);
      for (const name of majority) await cluster.kill(name);
      await cluster.start(...majority);
      await assertContinue(cluster, majority);
    });

  test('does not stop a member that was down, and returns to a running majority', async () => {
    const cluster = await settledCluster(5);
    await cluster.kill('m4');
    await force(cluster, 'm5');
    await assertContinue(cluster, ['m1', 'm2', 'm3']);
    await cluster.start('m4');
    await assertContinue(cluster, ['m4']);
  });

  test('stops a majority that has returned and run before the two meet', async () => {
    const cluster = await settledCluster(3);
    const majority = ['m1', 'm2'];
    for (const name of majority) await cluster.kill(name);
    await force(cluster, 'm3');
    await cluster.kill('m3');
    await cluster.start(...majority);
    await writeOnEach(cluster, majority);
    await pause(1500);
    await cluster.start('m3');
    for (const name of majority) assert.deepEqual(await cluster.member(name).ended, { type: 'removed' });
  });

  test('stops a majority that returns later, until the operator overrules it', async () => {
    const cluster = await settledCluster(3);
    const majority = ['m1', 'm2'];
    for (const name of majority) await cluster.kill(name);
    await force(cluster, 'm3');
    await cluster.start(...majority);
    await assert.rejects(cluster.client('m1').put({ ...EMPTY_PUT_REQUEST, key: 'second-cluster' }));
    for (const name of majority) assert.deepEqual(await cluster.member(name).ended, { type: 'removed' });
    await cluster.kill('m3');
    for (const name of majority) {
      await assert.rejects(cluster.start(name), MemberRemovedError);
      await unmarkRemoved(realIo().disk, cluster.config(name).dataDir);
    }
    await cluster.start(...majority);
    await writeOnEach(cluster, majority);
  });
});

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { followSettings } from '../../cli/flags/follow-options.ts';
import { history } from '../../cli/past/commands.ts';
import { withArchive } from '../../history/archive/open.ts';
import { clusterFollower } from '../../history/follow/cluster.ts';
import type { FollowParts } from '../../history/follow/follower.ts';
import { createLogger } from '../../server/process/log.ts';
import { FIXTURE_KEY } from '../backup/kit.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { eventually, until } from '../kit/wait.ts';
import { type Ref, Site } from './generated/site.ts';

const PAINT: Ref = ['ConfigMap', 'default', 'paint'];

test("Keelson's own API server is recorded and indexed, also across a restart", async (t) => {
  const [site, folder] = await Promise.all([Site.start(0), temporaryFolder()]);
  t.after(() => site.stop().then(folder.remove));
  const key = join(folder.path, 'key');
  await writeFile(key, FIXTURE_KEY, { mode: 0o600 });
  const archive = new Map(Object.entries({ 'backup-url': `file://${folder.path}/archive`, 'backup-key-file': key }));
  const settings = followSettings(
    new Map([...archive, ['kubeconfig', site.cluster.kubeconfig], ['data-dir', folder.path]]),
  );
  const shown = (pattern: RegExp) =>
    eventually(`${pattern}`, async () => pattern.test((await history(['cm/paint'], { archive, limit: '9' })).text), {
      everyMs: 250,
    });
  async function record(work: () => Promise<unknown>): Promise<void> {
    assert.ok('context' in settings);
    const follower = await clusterFollower(
      settings,
      createLogger({ level: 'error', format: 'json', outputs: ['stderr'] }, {}),
    );
    const parts: FollowParts = { source: follower.health, archiver: undefined };
    const stopping = new AbortController();
    const running = follower.copyOnce({ parts, signal: stopping.signal });
    try {
      await Promise.race([work(), running.then(() => assert.fail('the session has ended'))]);
      assert.equal(parts.recorder?.failure, undefined);
    } finally {
      stopping.abort();
      await running.finally(() => follower.close());
    }
  }
  const countIndexes = () =>
    withArchive(settings.archive, async (opened) =>
      Promise.all((await opened.timelines()).map(async (timeline) => (await opened.indexes(timeline)).length)),
    );

  await site.create(PAINT, { data: { colour: 'red' } });
  await record(async () => {
    await shown(/existed/);
    await site.patch(PAINT, { data: { colour: 'green' } });
    await shown(/"red" -> "green"/);
    await until(async () => (await countIndexes())[0] === 1);
  });
  await site.patch(PAINT, { data: { colour: 'blue' } });
  await site.remove(PAINT);
  await record(() => shown(/deleted.*"green" -> "blue"/s));
  assert.deepEqual(await countIndexes(), [1]);
});

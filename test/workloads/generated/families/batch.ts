import type { Body } from '../kinds.ts';
import { create, patch, patchStatus, remove, type Write } from '../steps.ts';
import type { Draw, Family, Move } from './draw.ts';
import { createNodes, nodeMoves } from './nodes.ts';
import { behave, drawPod, podMoves } from './pods.ts';

/** Jobs of every completion mode, with failure and success policies. */
export const jobs: Family = (draw) => {
  const spec = drawJob(draw);
  const change = (spec: Body): Write => patch('jobs', 'work', { spec });
  let { suspend } = spec;
  const toggle: Move = () => {
    suspend = !suspend;
    return change({ suspend });
  };
  // Upstream chooses at random among the indexes that a lower parallelism stops.
  const resize: Move = () => change({ parallelism: spec.completionMode ? draw.one(0, 4) : draw.between(0, 4) });
  const end: Move = () =>
    draw.one(
      change({ activeDeadlineSeconds: 1 }),
      change({ ttlSecondsAfterFinished: 0 }),
      remove('jobs', 'work', { propagationPolicy: draw.one('Orphan', 'Foreground', 'Background') }),
    );
  const [succeed, fail] = [behave(draw, '0'), behave(draw, '1', '42', '42', 'restart')];
  return {
    setup: [createNodes(draw), [create('jobs', 'work', { spec })]],
    moves: [succeed, succeed, succeed, fail, fail, fail, toggle, resize, end, ...podMoves(draw), ...nodeMoves(draw)],
  };
};

function drawJob(draw: Draw): Body {
  const isIndexed = draw.one(true, false);
  const backoffLimitPerIndex = isIndexed ? draw.one(undefined, 0, 1) : undefined;
  const hasIndexLimit = backoffLimitPerIndex !== undefined;
  const action = draw.one('FailJob', 'Ignore', hasIndexLimit ? 'FailIndex' : 'Count');
  const podFailurePolicy = draw.maybe({
    rules: [
      { action: draw.one('Ignore', 'Count'), onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
      { action, onExitCodes: { operator: draw.one('In', 'NotIn'), values: [42] } },
    ],
  });
  const success = draw.one({ succeededCount: 1 }, { succeededIndexes: '0-1' }, { succeededIndexes: '1' });
  const restartPolicy = podFailurePolicy || hasIndexLimit ? 'Never' : draw.one('Never', 'OnFailure');
  return {
    ...(isIndexed && { completionMode: 'Indexed', successPolicy: draw.maybe({ rules: [success] }) }),
    ...(hasIndexLimit && { backoffLimitPerIndex, maxFailedIndexes: draw.maybe(0, 1) }),
    completions: isIndexed ? draw.between(2, 4) : draw.one(undefined, 1, 2, 4),
    parallelism: draw.between(1, 3),
    // More failures would make upstream back off for minutes.
    backoffLimit: hasIndexLimit ? draw.maybe(1) : draw.one(0, 1, 2, 3, 3),
    suspend: draw.maybe(true, false, false),
    podFailurePolicy,
    podReplacementPolicy: podFailurePolicy ? undefined : draw.maybe('Failed'),
    template: drawPod(draw, { restartPolicy }),
  };
}

/** CronJobs with a yearly schedule. It moves on by a day in the past month, which makes one more run due. */
export const cronJobs: Family = (draw) => {
  const today = new Date();
  const month = new Date(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() - 1));
  let day = 2;
  const nextSchedule = (): string => `0 0 ${day++} ${month.getUTCMonth() + 1} *`;
  const template = drawPod(draw, { restartPolicy: 'Never' });
  const spec = {
    schedule: nextSchedule(),
    timeZone: draw.maybe('Asia/Tokyo', 'America/New_York'),
    concurrencyPolicy: draw.one('Allow', 'Forbid', 'Replace'),
    startingDeadlineSeconds: draw.maybe(60, 10_000_000, 10_000_000),
    successfulJobsHistoryLimit: draw.maybe(0, 1),
    failedJobsHistoryLimit: draw.maybe(0, 2),
    jobTemplate: {
      metadata: draw.maybe({ labels: { a: 'b' }, annotations: { c: 'd' } }),
      spec: { backoffLimit: 0, template },
    },
  };
  // Only the change after the edit of a schedule starts the overdue run.
  const advance: Move = () => [
    patch('cronjobs', 'cron', { spec: { schedule: nextSchedule() } }),
    patch('cronjobs', 'cron', { metadata: { labels: { day: `${day}` } } }),
  ];
  const suspend: Move = () => patch('cronjobs', 'cron', { spec: { suspend: draw.one(true, false) } });
  const removeJob: Move = () => remove('jobs', draw.target(), { propagationPolicy: 'Background' });
  return {
    setup: [
      [...createNodes(draw), create('cronjobs', 'cron', { spec })],
      [patchStatus('cronjobs', 'cron', { lastScheduleTime: month.toISOString() })],
    ],
    moves: [
      advance,
      advance,
      advance,
      behave(draw, '0'),
      behave(draw, '0', '1'),
      behave(draw, '1'),
      suspend,
      removeJob,
    ],
  };
};

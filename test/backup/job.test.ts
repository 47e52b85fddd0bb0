import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Job } from '../../backup/write/job.ts';
import { nodeClock } from '../../io/node/clock.ts';

test('a job logs each cause of failure once, until it has worked again', async () => {
  let logged = 0;
  const logger = { info: () => undefined, warn: () => undefined, error: () => void logged++ };
  const job = new Job('log', { clock: nodeClock, logger, pauseMs: 0, retryMs: 0, isExcused: () => false });
  for (const [error, lines] of [
    ['PUT http://s3/b/1: connect ECONNREFUSED 192.0.2.1:443', 1],
    ['PUT http://s3/b/2: connect ECONNREFUSED 192.0.2.2:443', 1],
    ['PUT http://s3/b/2: S3 responded with 503', 2],
    ['PUT http://s3/b/2: S3 responded with 403', 3],
    ['PUT http://s3/b/3: S3 responded with 503', 3],
    [undefined, 3],
    ['PUT http://s3/b/4: S3 responded with 403', 4],
  ] as const) {
    await job.run(async () => error && Promise.reject(new Error(error)));
    assert.equal(logged, lines, error);
  }
});

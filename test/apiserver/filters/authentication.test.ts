import assert from 'node:assert/strict';
import { it } from 'node:test';
import { authenticatorChain } from '../../../apiserver/authn/chain.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { authentication } from '../../../apiserver/filters/authentication.ts';
import type { Exchange } from '../../../apiserver/filters/exchange.ts';
import type { RequestMetrics } from '../../../apiserver/filters/metrics.ts';
import { machineClock } from '../../../server/process/machine.ts';

it('the log reports why a client certificate was rejected', async () => {
  const lines: unknown[] = [];
  const filter = authentication({
    authenticator: authenticatorChain([], { anonymous: () => true }),
    audiences: [],
    clock: machineClock,
    metrics: {} as unknown as RequestMetrics,
    logger: { info: (line) => void lines.push(line), warn: () => undefined, error: () => undefined },
  });
  const request = { headers: {}, rawHeaders: [], badCertificate: true, certificateFault: 'it has run out' };
  const exchange = { request, info: { path: '/' } } as unknown as Exchange;
  await assert.rejects(
    filter(exchange, () => assert.fail('no user is known')),
    (error: unknown) => error instanceof ApiError && error.code === 401,
  );
  assert.deepEqual(lines, [{ why: 'it has run out' }]);
});

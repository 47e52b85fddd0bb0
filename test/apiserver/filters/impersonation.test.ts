import assert from 'node:assert/strict';
import { it } from 'node:test';
import { alwaysAllow } from '../../../apiserver/authz/modes.ts';
import type { Exchange } from '../../../apiserver/filters/exchange.ts';
import { impersonation } from '../../../apiserver/filters/impersonation.ts';
import { bytesReply } from '../../../apiserver/handlers/reply.ts';

it('names in Impersonate headers are UTF-8', async () => {
  const sent: readonly (readonly [name: string, value: string])[] = [
    ['impersonate-user', 'jörg'],
    ['impersonate-uid', '№ 1'],
    ['impersonate-group', 'käse'],
    ['impersonate-extra-ort', 'Köln'],
  ];
  const received = sent.map(([name, value]) => [name, Buffer.from(value).toString('latin1')] as const);
  const request = { headers: Object.fromEntries(received), rawHeaders: received.flat() };
  const exchange = {
    request,
    info: {},
    user: { name: 'admin', uid: '', groups: [], extra: {} },
  } as unknown as Exchange;
  await impersonation({ authorizer: alwaysAllow })(exchange, async () => bytesReply(200, 'text/plain', ''));
  assert.deepEqual(exchange.user, {
    name: 'jörg',
    uid: '№ 1',
    groups: ['käse', 'system:authenticated'],
    extra: { ort: ['Köln'] },
  });
});

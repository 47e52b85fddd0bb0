import assert from 'node:assert/strict';
import { it } from 'node:test';
import { forwardedHeaders } from '../../../apiserver/handlers/forwarded-headers.ts';

it('forwards no header that names a user or carries credentials, and appends the client address', () => {
  const dropped = ['authorization', 'impersonate-user', 'x-remote-user', 'x-remote-uid', 'x-remote-group'];
  const custom = ['x-remote-extra-a', 'x-who', 'x-id', 'x-teams', 'x-more-scopes'];
  const headers = {
    ...Object.fromEntries([...dropped, ...custom].map((name) => [name, 'forged'])),
    host: 'api',
    accept: '*/*',
    'x-forwarded-for': '192.0.2.1',
  };
  const identity = {
    usernameHeaders: ['X-Who'],
    uidHeaders: ['X-Id'],
    groupHeaders: ['X-Teams'],
    extraHeaderPrefixes: ['X-More-'],
  };
  assert.deepEqual(forwardedHeaders({ headers, clientAddress: '::ffff:127.0.0.1' }, identity), {
    accept: '*/*',
    'x-forwarded-for': '192.0.2.1, 127.0.0.1',
    'x-forwarded-host': 'api',
    'x-forwarded-proto': 'https',
  });
});

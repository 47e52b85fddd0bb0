import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ExitError, UsageError } from '../../config/usage-error.ts';
import { storeErrorOf } from '../../etcd-client/status.ts';
import { DiskError } from '../../io/interfaces.ts';
import { toDiskError } from '../../io/node/disk-error.ts';
import { endingOf } from '../../server/process/ending.ts';

const noSpace = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
const noConnection = (problem: string): Error => new Error(`No connection established. Last error: ${problem}`);
const denied = (path: string): Error =>
  Object.assign(new Error(`EACCES: permission denied, open '${path}'`), { code: 'EACCES', path });
const OPENSSL = '807C6782B07F0000:error:0A00045C:SSL routines:ssl3_read_bytes:tlsv13 alert certificate required:';

const CASES: readonly (readonly [error: unknown, code: number, message: string | RegExp])[] = [
  [new UsageError('--name is missing'), 2, '--name is missing'],
  [new ExitError(3, 'it was removed'), 3, 'it was removed'],
  [new Error('a fault'), 1, 'a fault'],
  ['a text', 1, 'a text'],
  [noSpace, 4, 'the disk is full: ENOSPC: no space left on device, write'],
  [new DiskError('NO_SPACE', '/b.db', 'no space'), 4, 'the disk is full: /b.db: no space'],
  [
    new UsageError('--data-dir: cannot read a: EACCES: permission denied', { cause: denied('a') }),
    2,
    /denied: run this as the user that owns it/,
  ],
  [toDiskError(denied('/d/FORMAT'), '/d'), 2, /FORMAT': run this as the user that owns it, or .*chown/],
  [denied('/etc/keelson/token'), 2, /token': give that file .* mode 640/],
  [storeErrorOf(3, 'etcdserver: user name is empty'), 1, /: authentication is enabled: set --user NAME:PASSWORD$/],
  [noConnection('connect ECONNREFUSED 127.0.0.1:1'), 1, 'no connection: connect ECONNREFUSED 127.0.0.1:1'],
  [noConnection('certificate has expired'), 1, /^no connection: certificate has expired: renew the server's/],
  [
    noConnection(`${OPENSSL}../ssl/rec_layer_s3.c:1601:SSL alert number 116\n`),
    1,
    /required: .* set --cert and --key$/,
  ],
  [noConnection('unable to get local issuer certificate'), 1, /: check --cacert, --cert and --key$/],
  [noConnection('the server closed the connection'), 1, /use an https:/],
];

test('the last line of a command names the cause and the remedy, and the exit code the kind of failure', () => {
  for (const [error, code, message] of CASES) {
    const ending = endingOf(error);
    assert.equal(ending.code, code, ending.message);
    if (typeof message === 'string') assert.equal(ending.message, message);
    else assert.match(ending.message, message);
    assert.doesNotMatch(ending.message, /\.c:\d+/, 'no source file of OpenSSL');
  }
});

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const CASES = [
  ["error.message.includes('x')", 1],
  ['/x/.test((error as Error).message)', 1],
  ["const { message } = error; message.replace('x', '')", 1],
  ["const { message: text } = error; text.endsWith('x')", 1],
  ['const text = messageOf(error); /x/.exec(text)', 1],
  ["messageOf(error) === 'x'", 1],
  ['TEXT !== error.message', 1],
  ['switch (error.message) {}', 1],
  ['switch (message.type) {}', 0],
  ["typeof error.message === 'string' && message !== undefined", 0],
  ["// error.message.includes('x')", 0],
] as const;

test('the message check rejects matches in product code, and stale exceptions', async (t) => {
  const { checkMessages } = await import(new URL('../../../tools/messages.mjs', import.meta.url).href);
  const root = await mkdtemp(join(tmpdir(), 'keelson-messages-'));
  t.after(() => rm(root, { recursive: true }));
  for (const [source, count] of CASES) {
    for (const folder of ['server', 'test']) {
      await mkdir(join(root, folder), { recursive: true });
      await writeFile(join(root, folder, 'a.ts'), source);
    }
    assert.equal(checkMessages(root, {}).length, count, source);
    assert.match(checkMessages(root, { 'server/a.ts': 'a reason' }).join(), count === 0 ? /stale/ : /^$/);
  }
});

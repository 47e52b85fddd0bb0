import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { proxiedReply } from '../../../apiserver/handlers/proxied-page.ts';

const HTML = { 'content-type': 'text/html; charset=utf-8' };
const GZIP = { ...HTML, 'content-encoding': 'gzip', 'content-length': '1' };

async function proxy(headers: object, chunks: readonly Buffer[]): Promise<{ headers: object; body: string }> {
  const response = Object.assign(Readable.from(chunks), { headers, statusCode: 200 }) as IncomingMessage;
  const reply = proxiedReply(response, { prefix: '/P', hosts: ['pod:80'] });
  assert.ok(reply.type === 'stream');
  const parts: Buffer[] = [];
  await reply.run({
    write: (part) => parts.push(part) > 0,
    writeParts: (all) => parts.push(...all) > 0,
    drained: async () => undefined,
    closed: new AbortController().signal,
    destroy: () => parts.push(Buffer.from('cut off')),
  });
  return { headers: reply.headers, body: Buffer.concat(parts).toString() };
}

test('links to the proxied server get the prefix, wherever the chunks end', async () => {
  const rows: readonly (readonly [page: string, rewritten?: string])[] = [
    ['<a href="/rewriteme">tëst</a>', '<a href="/P/rewriteme">tëst</a>'],
    [`<IMG alt="a > src=/b" SRC = '/c'><form action=/>`, `<IMG alt="a > src=/b" SRC = '/P/c'><form action=/P/>`],
    ['<a href="http://pod:80/a?b#c">', '<a href="/P/a?b#c">'],
    ['<script src=/a>"<a href=/b>"</script><a href=/c>', '<script src=/P/a>"<a href=/b>"</script><a href=/P/c>'],
    ['<!-- <a href=/a> --><a href=/b>', '<!-- <a href=/a> --><a href=/P/b>'],
    ['<a href="a"><a href="//other/a"><a href="/P/a"><a href><p href="/a"> 1 < 2 href="/a" <a href="/'],
  ];
  for (const [page, rewritten = page] of rows) {
    const bytes = Buffer.from(page);
    for (const chunks of [[bytes], [...bytes].map((byte) => Buffer.of(byte))])
      assert.equal((await proxy(HTML, chunks)).body, rewritten);
  }
});

test('redirects and gzipped pages are rewritten, and other content is not', async () => {
  const page = Buffer.from('<a href=/a>');
  assert.deepEqual((await proxy({ location: '/login' }, [])).headers, { location: '/P/login' });
  assert.deepEqual(await proxy(GZIP, [gzipSync(page)]), { headers: HTML, body: '<a href=/P/a>' });
  assert.equal((await proxy(GZIP, [])).body, '');
  assert.equal((await proxy(GZIP, [page])).body, 'cut off');
  assert.equal((await proxy({ 'content-type': 'text/plain' }, [page])).body, '<a href=/a>');
});

test('tags that never end pass unchanged', async () => {
  for (const part of ['<a ', '<a b="', '<a =    ', '<!--']) {
    const chunk = part.repeat(10_000);
    assert.ok((await proxy(HTML, Array(20).fill(Buffer.from(chunk)))).body === chunk.repeat(20), part);
  }
});

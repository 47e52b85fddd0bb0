import assert from 'node:assert/strict';
import { access, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';

it('links between the pages of the documentation resolve', async () => {
  const root = process.cwd();
  const pages = (await readdir(join(root, 'docs'), { recursive: true })).filter((name) => name.endsWith('.md'));
  for (const page of ['README.md', 'ARCHITECTURE.md', ...pages.map((name) => join('docs', name))]) {
    const text = await readFile(join(root, page), 'utf8');
    for (const [, link = ''] of text.matchAll(/\]\((?!https?:|#)([^)#\s]+)[^)]*\)/g))
      await assert.doesNotReject(access(join(root, page, '..', link)), `${page} links to ${link}`);
  }
});

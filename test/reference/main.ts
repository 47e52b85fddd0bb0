// Writes the generated parts of the manual, each between `<!-- NAME -->` and `<!-- end -->`. With `--check`, only
// reports the pages that are out of date.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { adoptionBlocks } from './adoption.ts';
import { commandBlocks } from './commands.ts';
import { imageBlocks } from './image.ts';
import { kindBlocks } from './kinds.ts';
import { metricBlocks } from './metrics.ts';
import { releaseBlocks } from './releases.ts';
import { flagBlocks, masterBlocks } from './settings.ts';

const PAGES = {
  'reference/commands': commandBlocks(),
  'reference/master-settings': masterBlocks(),
  'reference/member-flags': flagBlocks('member'),
  'reference/apiserver-flags': flagBlocks('apiserver'),
  'reference/adoption-flags': adoptionBlocks(),
  'reference/image-settings': imageBlocks(),
  'reference/kinds': kindBlocks(),
  'reference/metrics': await metricBlocks(),
  'operating/upgrading': releaseBlocks(),
};

for (const [page, blocks] of Object.entries(PAGES)) {
  const path = `docs/${page}.md`;
  const before = readFileSync(path, 'utf8');
  const text = before.replace(/<!-- ([a-z ]+) -->\n.*?<!-- end -->/gs, (_, name: string) => {
    assert.ok(blocks[name], `${path}: the block "${name}" is unknown or empty`);
    return `<!-- ${name} -->\n${blocks[name]}\n<!-- end -->`;
  });
  if (text === before) continue;
  if (process.argv.includes('--check')) {
    process.stderr.write(`  ${path} differs from the code: run \`npm run fix\`\n`);
    process.exitCode = 1;
  } else writeFileSync(path, text);
}

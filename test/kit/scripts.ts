import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

/** Runs the lines of a script. A new one is created for each file. */
export interface Scripted {
  /** Runs the steps of one paragraph, one per line, and returns their output. */
  run(steps: readonly string[]): string | Promise<string>;
  /** Asserts invariants; called after every paragraph. */
  check?(): void;
}

const IS_REWRITING = process.env['KEELSON_REWRITE'] === '1';

/**
 * Creates a test for every `*.txt` in `folder`, a path relative to the project root. Blank lines separate paragraphs.
 * Each has `#` comments, steps, a `----` line and the expected output. A paragraph without output ends with its steps,
 * or with `ok`. KEELSON_REWRITE=1 regenerates the expected output: review the diff.
 */
export function testScripts(folder: string, open: () => Scripted): void {
  for (const name of readdirSync(folder).filter((file) => file.endsWith('.txt'))) {
    test(`${folder}/${name}`, async () => {
      const path = join(folder, name);
      const expected = readFileSync(path, 'utf8');
      const actual = await replay(expected, open());
      if (IS_REWRITING) writeFileSync(path, actual);
      else assert.equal(actual, expected);
    });
  }
}

/** Runs the script and returns its text with the actual output. */
async function replay(text: string, scripted: Scripted): Promise<string> {
  const paragraphs: string[] = [];
  for (const paragraph of text.split(/\n\n+/)) {
    const lines = paragraph.split('\n').filter((line) => line !== '');
    const rule = lines.indexOf('----');
    const head = rule < 0 ? lines : lines.slice(0, rule);
    const steps = head.filter((line) => !line.startsWith('#'));
    const printed = steps.length === 0 ? '' : await scripted.run(steps);
    scripted.check?.();
    if (printed !== '') head.push('----', printed);
    else if (rule >= 0) head.push('----', 'ok');
    if (head.length > 0) paragraphs.push(head.join('\n'));
  }
  return `${paragraphs.join('\n\n')}\n`;
}

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

export const MAIN = join(process.cwd(), 'dist', 'cli', 'main.js');
const PROGRAMS = { etcdctl: process.env['KEELSON_TEST_ETCDCTL'], kubectl: process.env['KEELSON_TEST_KUBECTL'] };
export const skip = Object.values(PROGRAMS).includes(undefined)
  ? 'etcdctl and kubectl are not there: npm run acceptance'
  : false;

/** A command of a page, with the output lines that the page shows. */
export interface Step {
  /** The text before the prompt, as in `m1$`, or empty. */
  readonly host: string;
  readonly command: string;
  readonly shown: readonly string[];
}

/** Returns the steps of the blocks that begin with "```console" and, if one is given, a tag. */
export function stepsOf(page: string, tag?: string): readonly Step[] {
  const fence = new RegExp(`^( *)\`{3}console${tag === undefined ? '' : ` ${tag}`}\\n(.*?)^\\1\`{3}$`, 'gms');
  return [...page.matchAll(fence)].flatMap(([, indent, block = '']) =>
    block
      .replace(new RegExp(`^${indent}`, 'gm'), '')
      .split(/^(?=\w*\$ )/m)
      .map((step) => {
        const [, host = '', text = step] = /^(\w*)\$ (.*)/s.exec(step) ?? [];
        const lines = text.trimEnd().split('\n');
        const end = lines.findIndex((line) => !line.endsWith('\\')) + 1;
        return { host, command: lines.slice(0, end).join('\n'), shown: lines.slice(end) };
      }),
  );
}

/** Returns a page below `docs/`, or for `PAGE#Heading` its text from that heading to the next of any level. */
export function readManual(place: string): string {
  const [path = '', heading] = place.split('#');
  const page = readFileSync(join('docs', path), 'utf8');
  if (heading === undefined) return page;
  const section = page.split(/(?:^|\n\n)#+ /).find((text) => text.startsWith(`${heading}\n`));
  return section ?? assert.fail(`the manual has no section ${place}`);
}

/** Asserts that a step printed the lines that its page shows, and failed only if one of them is an error. */
export function assertAsShown({ host, command, shown }: Step, printed: string, code: number | null): void {
  const about = `${host}$ ${command}\n${printed}`;
  const isRefusal = shown.some((line) => /^(?:Error|keelson: )/.test(line));
  assert.equal(code === 0, !isRefusal, `${about}exit code ${code}`);
  const lines = printed.split('\n').map(comparable);
  for (const line of shown) {
    // A word that ends in an ellipsis stands for the rest of its line.
    const [start = '', rest] = comparable(line).split(/\S*…/);
    const isPrinted = lines.some((each) => (rest === undefined ? each === start : each.startsWith(start)));
    assert.ok(isPrinted, `${about}should print: ${line}`);
  }
}

/** Lines are compared without the parts that vary between runs: numbers, ids and column padding. */
export const comparable = (line: string): string =>
  line
    .replace(/\b(?=[0-9a-f]*\d)[0-9a-f]{6,16}\b/g, '#')
    .replace(/\d+/g, '#')
    .replace(/\s+/g, ' ')
    .trim();

/** Creates `bin` in a folder, with `keelson`, `kubectl` and `etcdctl`, and returns its path. */
export async function linkPrograms(folder: string): Promise<string> {
  const programs = join(folder, 'bin');
  await mkdir(programs);
  await writeFile(join(programs, 'keelson'), `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`, { mode: 0o755 });
  for (const [name, path] of Object.entries(PROGRAMS)) await symlink(path ?? '', join(programs, name));
  return programs;
}

/** Adds the flag that stands in for the answer to a command's question, because a test has no terminal. */
export const withConsent = (command: string): string =>
  command
    .replace(/keelson cluster (?:recover|resume)/, '$& --allow-data-loss')
    .replace('keelson certs rotate --ca --finish', '$& --allow-lockout');

// Writes the tables of the settings' reference pages, each between `<!-- NAME -->` and `<!-- end -->`. With `--check`,
// only reports the pages that are out of date.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

/** @typedef {import('../config/describe.ts').NamedSetting} Row */
/** @typedef {import('../config/setting.ts').Mode} Mode */

const root = join(import.meta.dirname, '..');
/** @type {typeof import('../config/describe.ts')} */
const { describeDefault, groupsOf, namedRows, usageOf } = await import(join(root, 'dist/config/describe.js'));
/** @type {typeof import('../config/settings.ts')} */
const { SETTINGS, tableOf } = await import(join(root, 'dist/config/settings.js'));
/** @type {typeof import('../config/member/feature-gates.ts')} */
const { FEATURE_GATES, SERVED_GATES } = await import(join(root, 'dist/config/member/feature-gates.js'));

/** @type {Readonly<Record<string, Mode>>} */
const PAGES = { 'member-flags.md': 'member', 'apiserver-flags.md': 'apiserver', 'master-settings.md': 'master' };

/** @type {Readonly<Record<string, (mode: Mode) => string>>} */
const BLOCKS = {
  settings: (mode) =>
    groupsOf(tableOf(mode))
      .map(([title, rows]) => `### ${title}\n\n${settingsTable(rows, mode)}`)
      .join('\n\n'),
  ignored: (mode) => reasonsTable(mode, ({ ignored, why }) => (ignored ? why : undefined)),
  unsupported: (mode) =>
    reasonsTable(
      mode,
      ({ only, why }) =>
        only &&
        [why ?? [], only.length === 0 ? [] : `accepted: ${only.map((text) => code(text || '""')).join(', ')}`]
          .flat()
          .join('; '),
    ),
  renamed: (mode) => flagList(namedRows(tableOf(mode)).filter(({ renamed }) => renamed)),
  managed: (mode) => flagList(namedRows(SETTINGS).filter(({ managed }) => managed?.includes(mode))),
  'managed by up': () => flagList(namedRows(SETTINGS).filter(({ managed }) => managed?.includes('up'))),
  gates: () => wrap(FEATURE_GATES.filter((gate) => !SERVED_GATES.includes(gate))),
};

/** @type {(text: string) => string} */
const code = (text) => `\`${text}\``;
/** @type {(words: readonly string[]) => string} */
const wrap = (words) =>
  words
    .map(code)
    .join(', ')
    .replace(/(.{1,120})(?: |$)/g, '$1\n')
    .trimEnd();
/** @type {(rows: readonly Row[]) => string} */
const flagList = (rows) => wrap(rows.map(({ name }) => `--${name}`));

/** @type {(head: readonly string[], rows: readonly (readonly string[])[]) => string} */
const table = (head, rows) =>
  [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');

/** @type {(rows: readonly Row[], mode: Mode) => string} */
function settingsTable(rows, mode) {
  const hasTopics = mode === 'master' && rows.some(({ cluster }) => cluster);
  const head = ['flag', 'default', 'description', ...(hasTopics ? ['topic'] : [])];
  const cells = rows.map((row) => [
    code(usageOf(row)),
    describeDefault(row, mode, code),
    row.help ?? '',
    row.cluster ?? '',
  ]);
  return table(
    head,
    cells.map((row) => row.slice(0, head.length)),
  );
}

/** @type {(mode: Mode, reasonOf: (row: Row) => string | undefined) => string} */
function reasonsTable(mode, reasonOf) {
  const rows = namedRows(tableOf(mode));
  const reasons = [...new Set(rows.flatMap((row) => reasonOf(row) ?? []))];
  return table(
    ['flags', 'reason'],
    reasons.map((why) => [flagList(rows.filter((row) => reasonOf(row) === why)).replaceAll('\n', ' '), why]),
  );
}

for (const [page, mode] of Object.entries(PAGES)) {
  const path = join(root, 'docs', 'reference', page);
  const before = readFileSync(path, 'utf8');
  const text = before.replace(/<!-- ([a-z ]+) -->\n.*?<!-- end -->/gs, (_, name) => {
    const block = BLOCKS[name];
    if (block === undefined) throw new Error(`${page}: unknown block "${name}"`);
    return `<!-- ${name} -->\n${block(mode)}\n<!-- end -->`;
  });
  if (text === before) continue;
  if (process.argv.includes('--check')) {
    process.stderr.write(`  docs/reference/${page} differs from the table of settings: run \`npm run fix\`\n`);
    process.exitCode = 1;
  } else writeFileSync(path, text);
}

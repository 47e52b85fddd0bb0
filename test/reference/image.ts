import { IMAGE_PATHS, IMAGE_VARIABLES, type ImageRow } from '../../config/member/image-table.ts';
import { type Blocks, code, escapeText, table } from './markdown.ts';

/** Returns the tables of the variables and paths of the images that Keelson's replaces. */
export function imageBlocks(): Blocks {
  const tableOf = (subject: string, rows: readonly ImageRow[]): string =>
    table(
      [subject, 'result', 'details'],
      rows.map((row) => [row.names.map(code).join(', '), fateOf(row), escapeText(asSentence(row.text))]),
    );
  return { variables: tableOf('variables', IMAGE_VARIABLES), paths: tableOf('paths', IMAGE_PATHS) };
}

function fateOf(row: ImageRow): string {
  if (row.fate === 'harmless') return 'ignored';
  if (row.fate !== 'rejected' || (row.when('yes') && row.when('no'))) return row.fate;
  return `rejected ${row.when('yes') ? 'if' : 'unless'} \`yes\`${row.needsEmpty ? ' and there is no data' : ''}`;
}

const asSentence = (text: string): string => text.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, '.');

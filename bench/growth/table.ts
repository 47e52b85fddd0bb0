import { markdown, median, pairRatios, spreadText } from '../report.ts';
import { marked } from '../rounds.ts';
import type { GrowthRow } from './row.ts';

/** Returns a Markdown table of the measurements of growth. */
export function growthTable(rows: readonly GrowthRow[]): string {
  return markdown(
    ['what', 'keys', 'Keelson', 'growth', 'etcd', 'ratio (min–max)'],
    rows.map((row) => [
      marked(row.name, row.isDisturbed === true),
      row.keys.toLocaleString('en'),
      valueText(row, row.keelson),
      growthText(row, rows),
      valueText(row, row.etcd),
      spreadText(pairRatios(row.keelson, row.etcd)),
    ]),
  );
}

function valueText({ unit }: GrowthRow, values: readonly number[]): string {
  return values.length === 0 ? '' : `${Number(median(values).toPrecision(3))} ${unit}`;
}

function growthText(row: GrowthRow, rows: readonly GrowthRow[]): string {
  const first = rows.filter(({ name }) => name === row.name).sort((a, b) => a.keys - b.keys)[0];
  if (first === undefined || first === row) return '';
  return `${(median(row.keelson) / median(first.keelson)).toFixed(2)}x`;
}

/** Returns rows as aligned lines. The last cell of a row may be a sentence, so it makes no column wider. */
export function columns(rows: readonly (readonly string[])[]): string {
  const width = (at: number): number =>
    Math.max(...rows.map((row) => (at < row.length - 1 ? (row[at] ?? '').length : 0)));
  return rows.map((row) => row.map((cell, i) => cell.padEnd(i < row.length - 1 ? width(i) : 0)).join('  ')).join('\n');
}

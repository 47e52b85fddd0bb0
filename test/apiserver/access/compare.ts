/**
 * `npm run compare -- access [--show N] [--step N]`: runs the access matrix and prints the differences. See README.md.
 */
import { parseArgs } from 'node:util';
import { KUBE_APISERVER } from '../../conformance/kube-apiserver/kit.ts';
import { type Cell, describeCell, isHole, runMatrix } from './matrix.ts';

const { values } = parseArgs({
  allowPositionals: true,
  options: { show: { type: 'string', default: '3' }, step: { type: 'string', default: '1' } },
});
if (KUBE_APISERVER === undefined) {
  console.error('set KEELSON_TEST_KUBE_APISERVER to the path of a kube-apiserver');
  process.exit(2);
}

const cells = await runMatrix(Number(values.step));
const classes = new Map<string, Cell[]>();
for (const cell of cells.filter(({ ours, real }) => ours !== real)) {
  const title = `${isHole(cell) ? 'ONLY KEELSON ALLOWS: ' : ''}${cell.ours} where the real server answers ${cell.real}`;
  const members = classes.get(title) ?? [];
  members.push(cell);
  classes.set(title, members);
}
for (const [title, members] of [...classes].sort(([a], [b]) => (a < b ? -1 : 1))) {
  console.log(`${title}: ${members.length}`);
  for (const cell of members.slice(0, Number(values.show))) console.log(`  ${describeCell(cell)}`);
}
const count = (test: (cell: Cell) => boolean): number => cells.filter(test).length;
console.log(`${cells.length} requests, of which the real server serves ${count(({ real }) => real < 400)}`);
console.log(`same status code: ${count(({ ours, real }) => ours === real)}`);
console.log(`only the real server serves: ${count(({ ours, real }) => ours >= 400 && real < 400)}`);
console.log(`only Keelson allows: ${count(isHole)}`);
process.exitCode = cells.some(isHole) ? 1 : 0;

import { FLAG_TABLE, labelOf, rulesOf } from '../../server/kubeadm/flag-table.ts';
import { type Blocks, code, escapeText, paragraphs, table } from './markdown.ts';

/** Returns the table of an adoption's flags, with one part for each set of programs. */
export function adoptionBlocks(): Blocks {
  const parts = FLAG_TABLE.flatMap(([programs, groups]) => {
    const rows = groups.map((group) => {
      const options = rulesOf(group).map(([name, { unless }]) => {
        const values = unless.map((value) => (value === '' ? 'empty' : code(value))).join(' or ');
        return code(labelOf(name)) + (values && ` (unless ${values})`);
      });
      return [group[0], options.join(', '), escapeText(group[1])];
    });
    return [
      `### ${programs.length > 2 ? 'All programs' : programs.join(' and ')}`,
      table(['fate', 'options', 'why'], rows),
    ];
  });
  return { options: paragraphs(parts) };
}

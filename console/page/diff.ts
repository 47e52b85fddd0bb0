import type { Change, DiffLine, Version } from './contract.ts';
import { h } from './dom.ts';

const LISTED_FIELDS = 4;
const MARKS = { same: ' ', added: '+', removed: '-', skipped: ' ' } as const;

/** Renders the lines of a diff. */
export function diffElement(lines: readonly DiffLine[]): HTMLElement {
  if (lines.every(({ kind }) => kind === 'skipped')) return h('p', { key: 'same' }, 'The two versions are the same.');
  const texts = lines.map(({ kind, text }) =>
    h('span', { class: kind }, kind === 'skipped' ? `··· ${text}` : `${MARKS[kind]} ${text}`),
  );
  return h('pre', { key: 'diff', class: 'diff', tabindex: '0' }, ...texts);
}

/** Renders the first changed fields of a version, one in each line. */
export function fieldLines({ changes, moreChanges }: Version): readonly HTMLElement[] {
  const more = changes.length + moreChanges - LISTED_FIELDS;
  const lines = changes.slice(0, LISTED_FIELDS).map(fieldLine);
  return more > 0 ? [...lines, h('span', { class: 'change' }, `and ${more} more`)] : lines;
}

function fieldLine({ path, before, after }: Change): HTMLElement {
  const value = (text: string): Node => h('code', {}, text);
  const what =
    before === undefined
      ? [' set to ', value(after ?? '')]
      : after === undefined
        ? [' removed']
        : [' ', value(before), ' → ', value(after)];
  return h('span', { class: 'change' }, path, ...what);
}

/** Returns the names of a version's writers; empty if they are unknown. */
export const writersText = ({ writers }: Version): string =>
  [...new Set(writers.map(({ manager }) => manager))].join(', ');

import { median } from '../report.ts';
import { formatValues } from './page.ts';
import { numbersOf, rankSamples } from './ratios.ts';
import type { Headline, Sample, Unit } from './results.ts';
import { SECTIONS } from './sections.ts';

/**
 * The figures by which a user decides: a section, a pattern for the row's name, and a label in which `$&` is that name.
 * A killed process is the easiest failure to detect, so each such row has a silent failure beside it.
 */
const CHOSEN: readonly (readonly [string, RegExp, string])[] = [
  ['leader', /^leader killed$/, "Pause of writes if the store's leader is killed"],
  ['leader', /^leader frozen$/, "Pause of writes if the store's leader is frozen"],
  ['master', /^pause of writes$/, 'Pause of writes if the leading master is killed'],
  ['faults', /^leader unplugged$/, 'Longest stall if the leading master is unplugged'],
  ['ordinary', /^create [\d,]+ Pods$/, 'Time to $&'],
  ['ordinary', /^idle memory, empty$/, 'Memory of an empty control plane'],
  ['store', /^puts, [\d,]+ clients$/, 'The store: $&'],
];

const LARGER_UNITS: Partial<Record<Unit, Unit>> = { µs: 'ms', ms: 's' };

const LAYOUT = { width: 840, margin: 20, panelWidth: 410, panelHeight: 104, nameWidth: 84, barWidth: 220 } as const;

/** The chart has its own background, because a page's theme can differ from the one that the image sees. */
const STYLE = `text { font: 13px system-ui, sans-serif; fill: #1f2328 } .label { font-weight: 600 }
.page { fill: #fff } .note { fill: #59636e; font-size: 12px } .ours { fill: #0969da } .theirs { fill: #8c959f }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .page { fill: #0d1117 } .note { fill: #9198a1 } .ours { fill: #4493f8 } .theirs { fill: #656c76 }
}`;

/** One figure of both sides. */
export interface Panel {
  readonly label: string;
  readonly note: string;
  readonly bars: readonly { readonly side: string; readonly value: number; readonly text: string }[];
}

/** Returns a label such as "Hash the store, 10,000 keys (the store's bulk work)". */
function labelOf({ name, key }: { readonly name: string; readonly key: string }): string {
  const subject = name.split(': ').reverse().join(', ');
  const section = SECTIONS[key]?.title.replace(/^(?:The|An?) /, (article) => article.toLowerCase());
  return `${subject.charAt(0).toUpperCase()}${subject.slice(1)} (${section})`;
}

/** Returns the chosen rows that were measured, and the weakest of all rows. */
export function choosePanels({ sections }: Headline): readonly Panel[] {
  const rows = Object.entries(sections).flatMap(([key, { samples }]) => samples.map((sample) => ({ ...sample, key })));
  const ranked = rankSamples(rows);
  const labels = new Map<(typeof rows)[number], string>();
  for (const [key, pattern, label] of CHOSEN) {
    const row = ranked.find((each) => each.key === key && pattern.test(each.name));
    if (row !== undefined) labels.set(row, row.name.replace(pattern, label));
  }
  const [weakest] = ranked;
  if (weakest && !labels.has(weakest)) labels.set(weakest, labelOf(weakest));
  return [...labels].map(([row, label]) => ({
    label,
    note: `${row.unit === '/s' ? 'more' : 'less'} is better${row === weakest ? "; Keelson's weakest result" : ''}`,
    bars: barsOf(row, SECTIONS[row.key]?.sides ?? []),
  }));
}

function barsOf({ unit, ours = [], theirs = [] }: Sample, sides: readonly string[]): Panel['bars'] {
  return [ours, theirs].map((figures, i) => {
    const value = median(numbersOf(figures));
    return { side: sides[i] ?? '', value, text: formatReadably(value, unit) };
  });
}

/** Formats a figure, and a long duration in the next larger unit: 11 s instead of 11,000 ms. */
function formatReadably(value: number, unit: Unit): string {
  const larger = LARGER_UNITS[unit];
  return larger !== undefined && value >= 1000 ? formatReadably(value / 1000, larger) : formatValues([value], unit);
}

/** Returns the chart's figures as text, for readers who cannot see it. */
export const describePanels = (panels: readonly Panel[]): string =>
  panels.map(({ label, bars }) => `${label}: ${bars.map(({ side, text }) => `${side} ${text}`).join(', ')}.`).join(' ');

/** Returns an SVG with two columns of panels. Each has its own scale, which begins at zero. */
export function drawChart(panels: readonly Panel[]): string {
  const { width, margin, panelHeight } = LAYOUT;
  const height = margin + panelHeight * Math.ceil(panels.length / 2);
  return `<svg xmlns="http://www.w3.org/2000/svg" role="img" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">
<title>${escaped(describePanels(panels))}</title>
<style>${STYLE}</style>
<rect class="page" width="${width}" height="${height}" rx="6"/>
${panels.map(drawPanel).join('\n')}
</svg>
`;
}

function drawPanel({ label, note, bars }: Panel, index: number): string {
  const { margin, panelWidth, panelHeight, nameWidth, barWidth } = LAYOUT;
  const largest = Math.max(...bars.map(({ value }) => value));
  const lines = bars.map(({ side, value, text }, i) => {
    const [y, width] = [38 + 22 * i, value === largest ? barWidth : Math.ceil((barWidth * value) / largest)];
    const bar = `<rect class="${i === 0 ? 'ours' : 'theirs'}" x="${nameWidth}" y="${y}" width="${width}" height="16"/>`;
    return `<text y="${y + 13}">${escaped(side)}</text>${bar}<text x="${nameWidth + width + 6}" y="${y + 13}">${text}</text>`;
  });
  return `<g transform="translate(${margin + panelWidth * (index % 2)} ${margin + panelHeight * Math.floor(index / 2)})">
<text class="label" y="12">${escaped(label)}</text><text class="note" y="29">${note}</text>
${lines.join('\n')}
</g>`;
}

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

import { counted } from '../../base/counted.ts';
import { drawing, escaped } from '../drawing/drawing.ts';
import type { Lane, Moment, Picture, Span } from '../drawing/picture.ts';
import type { Line, TimelineRecord } from '../timeline.ts';

const KEY = [
  ['#b6d4f2', 'running'],
  ['#8250df', 'leader'],
  ['#f2cc60', 'stalled, frozen or down'],
  ['#2da44e', 'write or change'],
  ['#e16f24', 'failed write'],
  ['#cf222e', 'fault'],
] as const;

const FILTERS = [
  ['write', 'writes', true],
  ['change', 'object changes', true],
  ['output', 'output', true],
  ['read', 'reads and watches', false],
  ['lease', 'leases', false],
  ['early', 'events before the first fault', false],
] as const;

/** Time that is drawn after the last write, change or fault. The rest of a run is waiting. */
const MARGIN_MS = 600;
/** The list opens at the write before the first fault, but at most this many lines before it. */
const LEAD_LINES = 5;

/** Returns the picture and the list of a run's events. `id` makes the anchors unique on the page. */
export function timelineHtml(timeline: TimelineRecord, id: string): string {
  const lines = timeline.lines.toSorted((a, b) => a.atMs - b.atMs);
  const lastMs =
    lines.findLast(({ kind }) => ['write', 'change', 'fault', 'process', 'step'].includes(kind))?.atMs ?? 0;
  const picture = pictureOf(lines, lastMs + MARGIN_MS);
  const svg = drawing(picture, { fromMs: 0, toMs: picture.endMs }).replaceAll('<a href="#l', `<a href="#${id}l`);
  const filters = FILTERS.map(
    ([kind, label, isOn]) =>
      `<input type="checkbox" class="${kind}" id="${id}${kind}"${isOn ? ' checked' : ''}><label for="${id}${kind}">${label}</label>`,
  );
  const firstFault = lines.findIndex(({ kind }) => kind === 'fault');
  const start = Math.max(
    firstFault - LEAD_LINES,
    lines.findLastIndex(({ kind }, i) => kind === 'write' && i < firstFault),
  );
  const rows = lines.map(
    ({ atMs, kind, source, text }, i) =>
      `<div class="${kind}${i < start ? ' early' : ''}" id="${id}l${i}"><time>${(atMs / 1000).toFixed(3)}</time><b>${escaped(source)}</b><span>${escaped(text)}</span></div>`,
  );
  const omitted =
    timeline.omitted === 0 ? '' : `<p class="muted">${counted(timeline.omitted, 'later event')} not recorded.</p>`;
  return `<div class="picture">${svg}</div>
<p class="key muted">${KEY.map(([colour, text]) => `<i style="background:${colour}"></i>${text}`).join('')}<br>Click a mark to find its event.</p>
<h4>Events</h4><div>${filters.join('')}<div class="events" tabindex="0">${rows.join('\n')}</div></div>${omitted}`;
}

function pictureOf(lines: readonly Line[], endMs: number): Picture {
  const lanes = new Map<string, Lane & { readonly spans: Span[]; readonly rank: number }>();
  const moments: Moment[] = [];
  for (const [line, { atMs, kind, text, bar }] of lines.entries()) {
    if (kind === 'fault') moments.push({ atMs, kind, text, line });
    if (bar === undefined) continue;
    const isTall = kind === 'step' || kind === 'process';
    const rank = ['step', 'process', 'write', 'change'].indexOf(kind);
    const lane = lanes.get(bar.lane) ?? { name: bar.lane, kind: isTall ? 'member' : 'client', spans: [], rank };
    lanes.set(bar.lane, lane);
    const label = kind === 'step' ? (lines[line]?.source ?? text) : text;
    lane.spans.push({ fromMs: atMs, toMs: bar.toMs ?? endMs, kind: bar.kind, text: label, line });
  }
  return { lanes: [...lanes.values()].sort((a, b) => a.rank - b.rank || a.name.localeCompare(b.name)), moments, endMs };
}

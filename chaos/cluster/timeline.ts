import type { Lane, Moment, Span } from '../../fault-search/drawing/picture.ts';
import { renderTimeline } from '../timeline.ts';
import type { Sample } from './journal.ts';
import type { RunReport } from './run.ts';

/** Shorter gaps between writes are not drawn. */
const MARKED_GAP_MS = 500;

const MARKS = { fault: 'fault', healed: 'fault', finding: 'violation', leader: 'leader', note: 'note' } as const;

type Period = Omit<Span, 'line'>;

/** Renders a run as a self-contained page: faults, a lane for each member, and the times in which no client could write. */
export function timelineHtml({ findings, faults, gaps, journal }: RunReport, replay: string): string {
  const { startMs, samples } = journal;
  const lines = journal.lines.map(({ atMs, text, kind }) => ({
    atMs: atMs - startMs,
    text,
    mark: { type: MARKS[kind] },
  }));
  const moments = lines.flatMap(({ atMs, text, mark: { type } }, line): Moment[] =>
    type === 'fault' || type === 'violation' ? [{ atMs, text, kind: type, line }] : [],
  );
  const toSpan = ({ fromMs, toMs, ...rest }: Period): Span => {
    const line = journal.lines.findLastIndex(({ atMs }) => atMs <= fromMs);
    return { ...rest, fromMs: fromMs - startMs, toMs: toMs - startMs, line };
  };
  const outages = gaps
    .filter(({ gapMs }) => gapMs >= MARKED_GAP_MS)
    .map(({ fromMs, gapMs, text }) => toSpan({ fromMs, toMs: fromMs + gapMs, kind: 'unknown', text: `after ${text}` }));
  const members = samples[0]?.members ?? [];
  const lanes = members.map(
    ({ name }): Lane => ({ name, kind: 'member', spans: periodsOf(name, samples).map(toSpan) }),
  );
  lanes.push({ name: 'no writes', kind: 'client', spans: outages });
  const { atMs = 0, acknowledged = 0, operations = 0 } = samples.at(-1) ?? {};
  const picture = { lanes, moments, endMs: Math.max(1, atMs - startMs, lines.at(-1)?.atMs ?? 0) };
  const summary = `${faults.length} faults; ${acknowledged} of ${operations} calls answered`;
  return renderTimeline({ title: 'Chaos', summary, replay, findings, picture, lines });
}

/** Merges the consecutive samples in which a member runs in the same state. */
function periodsOf(name: string, samples: readonly Sample[]): readonly Period[] {
  const changes = samples
    .map(({ atMs, members }) => ({ atMs, state: members.find((member) => member.name === name)?.state ?? 'silent' }))
    .filter(({ state }, i, all) => state !== all[i - 1]?.state);
  return changes.flatMap(({ atMs, state }, i): Period[] => {
    const toMs = (changes[i + 1] ?? samples.at(-1))?.atMs ?? atMs;
    if (state === 'down') return [];
    return [{ fromMs: atMs, toMs, kind: state === 'silent' ? 'unknown' : state, text: `${name} ${state}` }];
  });
}

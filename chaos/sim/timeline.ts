import { renderTimeline } from '../timeline.ts';
import { pictureOf } from './lanes.ts';
import type { RunReport } from './run-seed.ts';
import type { TraceLine } from './trace.ts';

/** Renders a simulated run as a self-contained page. */
export function timelineHtml(
  report: RunReport,
  lines: readonly TraceLine[],
  { replay }: { readonly replay: string },
): string {
  const { plan, findings } = report;
  const picture = pictureOf([...lines, ...findingLines(report, lines)]);
  const summary = `${plan.members} members, ticks of ${plan.tickMs} ms, ${plan.clients} clients; faults: ${plan.faults.join(', ')}; ${report.acknowledged} of ${report.operations} calls answered`;
  return renderTimeline({ title: `Seed ${plan.seed}`, summary, replay, findings, picture, lines });
}

/** Returns the findings of checkers that ran after the end, at the times that they concern. */
function findingLines(report: RunReport, lines: readonly TraceLine[]): readonly TraceLine[] {
  const isInTrace = (text: string): boolean =>
    lines.some(({ mark, text: traced }) => mark?.type === 'violation' && text.startsWith(traced.slice(2)));
  return report.findings.flatMap(({ checker, text, atMs }) =>
    atMs === undefined || isInTrace(text)
      ? []
      : [{ atMs, text: `x ${checker}: ${text}`, mark: { type: 'violation' } as const }],
  );
}

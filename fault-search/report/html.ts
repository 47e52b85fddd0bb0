import { counted } from '../../base/counted.ts';
import { shell } from '../../base/shell-word.ts';
import { lineDiff } from '../../kube-client/objects/line-diff.ts';
import { escaped } from '../drawing/drawing.ts';
import { describeStep } from '../exercise.ts';
import { describeFault } from '../fault.ts';
import type { Finding } from '../finding.ts';
import { COMMAND_SEPARATOR } from '../flags.ts';
import type { TestDefinition } from '../settings.ts';
import { type Failure, type RepairedRun, type RunRecord, seconds, type Verdict, type Warning } from '../verdict.ts';
import { excerpt, NOT_REPRODUCED, occasionOf } from './remarks.ts';
import type { GroupCoverage, Incident, Result } from './result.ts';
import { STYLE } from './style.ts';
import { explainUntried, groupByCause } from './text.ts';
import { timelineHtml } from './timeline.ts';

/** Findings of one failure that are shown unfolded, and lines of output per finding. */
const [OPEN_FINDINGS, OUTPUT_LINES] = [3, 40];

/** Returns the report as one page without scripts or external resources. */
export function reportHtml(verdict: Verdict, result: Result): string {
  const { outcome, summary, output, failures, test, command } = verdict;
  const incidents = [...result.failures, ...result.unconfirmed];
  const entries = [...failures, ...verdict.unconfirmed].flatMap((failure, index): Entry[] =>
    incidents[index] ? [{ ...incidents[index], failure, index }] : [],
  );
  const chapters = [
    ...causeChapters(entries.slice(0, failures.length)),
    ...otherChapters(verdict, entries.slice(failures.length), result.coverage),
  ];
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${outcome.toUpperCase()}: ${shell`keelson chaos ${command}`}</title><style>${STYLE}</style></head><body>
<header class="${outcome}"><p class="muted">${shell`keelson chaos ${command}`}</p><h1>${outcome.toUpperCase()}</h1>
<p>${escaped(summary.charAt(0).toUpperCase() + summary.slice(1))}.</p>${outputHtml(output)}
<details${failures.length === 0 ? ' open' : ''}><summary>The test</summary><pre>${escaped(testText(test))}</pre></details></header>
${chapters.length > 1 ? indexHtml(chapters) : ''}
${chapters.map(({ title, html }, i) => `<section id="c${i}"><h2>${escaped(title)}</h2>${html}</section>`).join('\n')}
</body></html>
`;
}

/** An incident with its run's record, and its place among all. */
type Entry = Incident & { readonly failure: Failure; readonly index: number };

/** A section of the page, and the failures in it, which the index lists. */
interface Chapter {
  readonly title: string;
  readonly html: string;
  readonly members?: readonly Entry[];
}

function causeChapters(failures: readonly Entry[]): readonly Chapter[] {
  return groupByCause(failures).map(([text, members], i) => ({
    title: `Cause ${i + 1}: ${text}`,
    // One timeline explains a cause.
    html: members.map((entry, place) => failureHtml(entry, { isOpen: place === 0 })).join('\n'),
    members,
  }));
}

/** Returns the sections that have any content. */
function otherChapters(verdict: Verdict, members: readonly Entry[], coverage: Result['coverage']): readonly Chapter[] {
  const { warnings, unconfirmed, repaired, accepted, baseline, runs, notCompared } = verdict;
  const unconfirmedParts = members.map((entry) => failureHtml(entry, { isOpen: false }));
  const table = (head: string, rows: readonly string[]): string => `<table><tr>${head}${rows.join('\n')}</table>`;
  const chapters: readonly (readonly [content: readonly unknown[], chapter: Chapter])[] = [
    [warnings, { title: 'Warnings', html: warnings.map(warningHtml).join('\n') }],
    [repaired, { title: 'Repaired late', html: repaired.map(repairHtml).join('\n') }],
    [unconfirmed, { title: 'Unconfirmed', html: unconfirmedParts.join('\n'), members }],
    [
      coverage,
      { title: 'Coverage', html: table('<th>Faults<th>Notes<th>Tried<th>Untried', coverage.map(coverageHtml)) },
    ],
    [accepted, { title: 'Accepted findings', html: list(accepted) }],
    [
      baseline,
      { title: 'The program without faults', html: `<pre>${escaped(baseline.map(describeStep).join('\n'))}</pre>` },
    ],
    [runs, { title: 'Runs', html: table('<th>Run<th>Result<th>Faults<th>Time', runs.map(runHtml)) }],
    [notCompared, { title: 'Not compared', html: `<p>These differ between baseline runs:</p>${list(notCompared)}` }],
  ];
  return chapters.flatMap(([content, chapter]) => (content.length === 0 ? [] : chapter));
}

function indexHtml(chapters: readonly Chapter[]): string {
  const items = chapters.map(({ title, members = [] }, i) => {
    const links = members.map(({ summary, index }) => `<li><a href="#f${index}">${escaped(summary)}</a>`);
    return `<li><a href="#c${i}">${escaped(title)}</a>${links.length === 0 ? '' : `<ul>${links.join('')}</ul>`}`;
  });
  return `<nav aria-label="Index"><h2>Index</h2><ul>${items.join('\n')}</ul></nav>`;
}

function testText({ flags, program }: TestDefinition): string {
  const given = [...flags].flatMap(([name, values]) =>
    values.split(COMMAND_SEPARATOR).map((value) => shell`--${name} ${value}`),
  );
  return ['keelson chaos run', ...given, program.length === 0 ? '--no-program' : shell`-- ${program}`].join(' \\\n  ');
}

function failureHtml({ failure, index, faults, hint, replay }: Entry, { isOpen }: { isOpen: boolean }): string {
  const { findings, run, step, isReproduced, timeline } = failure;
  const facts = [
    [faults.length > 1 ? 'Faults' : 'Fault', faults.map(({ text }) => escaped(text)).join('<br>') || 'none'],
    [
      'Seen',
      run === 0
        ? 'in baseline runs'
        : `${step === 0 ? 'after the start of the program' : `after step ${step}`} of run ${run}. ${isReproduced ? 'It recurred in a second run, and not in a control run.' : NOT_REPRODUCED}`,
    ],
    ['Hint', hint && escaped(hint)],
    ['Replay', replay && `<code>${escaped(replay)}</code>`],
  ];
  return `<article id="f${index}"><h3>${escaped(findings[0]?.text ?? '')}</h3>
<dl>${facts.flatMap(([name, html]) => (html === undefined ? [] : `<dt>${name}<dd>${html}`)).join('')}</dl>
<h4>${counted(findings.length, 'finding')}</h4>${findings.map((finding, i) => findingHtml(finding, i < OPEN_FINDINGS)).join('\n')}
${run === 0 ? '' : `<details${isOpen ? ' open' : ''}><summary>Timeline and events</summary>${timelineHtml(timeline, `f${index}`)}</details>`}</article>`;
}

const warningHtml = (warning: Warning): string =>
  `<div class="warning">${findingHtml(warning.finding, false)}<p class="muted">${escaped(occasionOf(warning))}</p></div>`;

function repairHtml({ run, afterMs, faults, findings }: RepairedRun): string {
  const title = `Repaired after ${seconds(afterMs)} in run ${run}: ${escaped(findings[0]?.text ?? '')}`;
  const body = `${list(faults.map(describeFault))}${findings.map((finding) => findingHtml(finding, false)).join('')}`;
  return `<details><summary>${title}</summary>${body}</details>`;
}

function findingHtml({ kind, text, objects, output = [] }: Finding, isOpen: boolean): string {
  const title = `<span class="tag">${kind}</span> ${escaped(text)}`;
  const body = objects === undefined ? outputHtml(output) : diffHtml(objects, kind);
  return body === ''
    ? `<p>${title}</p>`
    : `<details${isOpen ? ' open' : ''}><summary>${title}</summary>${body}</details>`;
}

const SIGNS = { same: ' ', removed: '-', added: '+', skipped: '…' } as const;

function diffHtml({ expected, actual }: NonNullable<Finding['objects']>, of: Finding['kind']): string {
  const legend = of === 'varies' ? 'two runs without faults' : '- without faults, + with faults';
  const lines = lineDiff(expected, actual).filter(({ kind, text }) => text !== '' || kind === 'same');
  const rows = lines.map(({ kind, text }) => `<span class="${kind}">${SIGNS[kind]} ${escaped(text)}</span>`);
  return `<pre class="diff">${rows.join('')}</pre><p class="muted">${legend}</p>`;
}

function outputHtml(output: readonly string[]): string {
  return output.length === 0 ? '' : `<pre>${escaped(excerpt(output, OUTPUT_LINES).join('\n'))}</pre>`;
}

function coverageHtml(coverage: GroupCoverage): string {
  const { group, tried, untried } = coverage;
  const faults = list(untried.map(({ fault, reason }) => `${fault}: ${reason}`));
  const why = explainUntried(coverage);
  const notes = untried.length === 0 ? why : `<details><summary>${why}</summary>${faults}</details>`;
  return `<tr><td>${group}<td>${notes}<td>${tried}<td>${untried.length}`;
}

function runHtml({ number, result, faults, text, durationMs }: RunRecord): string {
  const what = [
    ...faults.map((fault) => escaped(describeFault(fault))),
    ...(text === '' ? [] : [`<b>${escaped(text)}</b>`]),
  ];
  return `<tr><td>${number}<td><span class="tag ${result}">${result}</span><td>${what.join('<br>')}<td>${seconds(durationMs)}`;
}

const list = (items: readonly string[]): string => `<ul>${items.map((item) => `<li>${escaped(item)}`).join('')}</ul>`;

import { post } from './api.ts';
import type { Pulse } from './contract.ts';
import { dot, h, update } from './dom.ts';
import { refreshFailure } from './notice.ts';
import { duration, plural } from './text.ts';
import { STALLED_MS, writesVerdict } from './verdicts.ts';
import { repeat } from './view.ts';

const EVERY_MS = 250;
const SHOWN = 120;
const WIDTH = SHOWN * 5;
const HEIGHT = 48;
const TICKS = ['10 s', '1 s', '100 ms', '10 ms', '1 ms'];
const SVG = 'http://www.w3.org/2000/svg';

/**
 * Creates a panel that makes sequential API writes and draws a bar for each. A bar's height is the write's duration.
 */
export function writesPanel(): { readonly element: HTMLElement; run(signal: AbortSignal): void } {
  const latest: Pulse[] = [];
  const text = h('p', {});
  const heading = h('h2');
  let sentMs: number | undefined;
  const took = line('took');
  const failed = line('failed');
  const chart = document.createElementNS(SVG, 'svg');
  chart.setAttribute('viewBox', `0 0 ${WIDTH} ${HEIGHT}`);
  chart.setAttribute('preserveAspectRatio', 'none');
  chart.setAttribute('aria-hidden', 'true');
  const grid = line('grid');
  grid.setAttribute('d', [1, 2, 3].map((i) => `M0 ${(HEIGHT * i) / 4}h${WIDTH}`).join(''));
  chart.append(grid, took, failed);
  const element = h(
    'section',
    { class: 'writes' },
    heading,
    h(
      'p',
      { class: 'hint' },
      'This page keeps writing through the API. Each bar is the latency of one write, the newest on the right; red ones failed or are stalled.',
    ),
    h(
      'div',
      { class: 'chart' },
      h('div', { class: 'axis', 'aria-hidden': 'true' }, ...TICKS.map((tick) => h('span', {}, tick))),
      chart,
    ),
    text,
  );
  const draw = async (): Promise<void> => {
    const waitingMs = sentMs === undefined ? 0 : performance.now() - sentMs;
    const verdict = writesVerdict(latest.at(-1), waitingMs);
    update(heading, dot(verdict.mark), verdict.text);
    const shown = waitingMs > STALLED_MS ? [...latest.slice(1 - SHOWN), { ms: waitingMs, error: 'stalled' }] : latest;
    took.setAttribute(
      'd',
      bars(shown, (pulse) => pulse.error === undefined),
    );
    failed.setAttribute(
      'd',
      bars(shown, (pulse) => pulse.error !== undefined),
    );
    if (latest.length > 0) update(text, sentence(latest));
  };
  const write = async (): Promise<void> => {
    const startMs = performance.now();
    sentMs = startMs;
    const failure = (error: Error): Pulse => ({ ms: performance.now() - startMs, error: error.message });
    latest.push(await post<Pulse>('/api/pulse').catch(failure));
    sentMs = undefined;
    if (latest.length > SHOWN) latest.shift();
  };
  const run = (signal: AbortSignal): void => {
    repeat(EVERY_MS, signal, write, refreshFailure);
    repeat(EVERY_MS, signal, draw, refreshFailure);
  };
  return { element, run };
}

function line(name: string): SVGPathElement {
  const path = document.createElementNS(SVG, 'path');
  path.setAttribute('class', name);
  return path;
}

/**
 * The scale is logarithmic, from 1 ms to 10 s: usual writes stay distinguishable beside one that waited for a new leader.
 */
function bars(pulses: readonly Pulse[], isShown: (pulse: Pulse) => boolean): string {
  return pulses
    .map((pulse, i) => {
      const height = Math.max(2, (HEIGHT * Math.log10(Math.min(10_000, Math.max(1, pulse.ms)))) / 4);
      return isShown(pulse) ? `M${(SHOWN - pulses.length + i) * 5 + 2} ${HEIGHT}v${-height.toFixed(1)}` : '';
    })
    .join('');
}

function sentence(pulses: readonly Pulse[]): string {
  const last = pulses.at(-1);
  const longest = Math.max(...pulses.map(({ ms }) => ms));
  const errors = pulses.filter(({ error }) => error !== undefined);
  const failures = errors.length === 0 ? 'none failed' : `${errors.length} failed: ${errors.at(-1)?.error}`;
  return `The last write took ${duration(last?.ms ?? 0)}. Of the last ${plural(pulses.length, 'write')} the slowest took ${duration(longest)}, ${failures}.`;
}

import { h } from './dom.ts';
import type { View } from './view.ts';

const AGAIN_MS = 3_000;

/** Creates the view that is shown while no server can identify the user. It retries automatically. */
export function waitingView(again: () => void): View {
  const element = h('section', { class: 'narrow' }, h('h1', {}, 'Waiting for the cluster …'));
  const run = (signal: AbortSignal): void => {
    setTimeout(() => signal.aborted || again(), AGAIN_MS);
  };
  return { title: 'Waiting', element, run };
}

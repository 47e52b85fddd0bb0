import { isSignedOut } from './api.ts';
import { h } from './dom.ts';

const line = document.getElementById('notice');

/** Whether the current notice reports a failed refresh. */
let isOfRefresh = false;

/**
 * Shows one sentence, which screen readers announce. It floats at the bottom of the window, so it is always visible and
 * moves nothing. An empty text clears it.
 */
export function notice(text: string, isFailure = false): void {
  if (line === null) return;
  isOfRefresh = false;
  if (line.textContent === text) return;
  line.textContent = text;
  line.className = isFailure ? 'failure' : '';
}

/** Clears a notice that is no longer true, unless another has replaced it. */
export function retract(text: string): void {
  if (line?.textContent === text) notice('');
}

/** Returns the placeholder of content that is being read. A failed refresh replaces its text. */
export const loading = (): HTMLElement => h('span', { class: 'loading' }, 'Loading …');

/** Reports a failed refresh. The notice stays until a refresh succeeds. */
export function refreshFailure(error: unknown): void {
  for (const each of document.querySelectorAll('main .loading')) each.textContent = 'This could not be read.';
  failure(error);
  isOfRefresh = true;
}

/** Clears the notice of a failed refresh, but keeps the result of a user action. */
export function recovered(): void {
  if (isOfRefresh) notice('');
}

/** Clears the result of the previous user action when a new one begins. */
export function actionBegins(): void {
  if (!isOfRefresh) notice('');
}

/** Reports a failure. The sign-in view reports the end of a session. */
export function failure(error: unknown): void {
  if (!isSignedOut(error)) notice(textOf(error), true);
}

export const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

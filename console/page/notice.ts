import { isSignedOut } from './api.ts';

const line = document.getElementById('notice');

/** Whether the current notice reports a failed refresh. */
let isOfRefresh = false;

/** Shows one sentence above the view, which screen readers announce. An empty text clears it. */
export function notice(text: string, isFailure = false): void {
  if (line === null) return;
  isOfRefresh = false;
  if (line.textContent === text) return;
  line.textContent = text;
  line.className = isFailure ? 'failure' : '';
}

/** Reports a failed refresh. The notice stays until a refresh succeeds. */
export function refreshFailure(error: unknown): void {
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

/** Reports a failure. If the session has ended, shows the sign-in view. */
export function failure(error: unknown): void {
  if (isSignedOut(error)) {
    dispatchEvent(new Event('signed-out'));
    return;
  }
  notice(textOf(error), true);
}

export const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

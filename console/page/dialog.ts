import { isSignedOut } from './api.ts';
import { button, type Child, h } from './dom.ts';
import { loading, notice, textOf } from './notice.ts';

/** The plan of an action, or its result. */
export interface Stage {
  readonly title: string;
  /** A result without content closes the dialog, and its title becomes a notice. */
  readonly content: readonly Child[];
  readonly isFailure?: boolean;
  /** Performs a plan. Errors: RequestError. */
  readonly confirm?: { readonly text: string; run(): Promise<Stage> };
}

let current: HTMLDialogElement | undefined;

/** Removes the dialog, if there is one. */
export function closeDialog(): void {
  current?.close();
  current?.remove();
}

/**
 * Shows a plan, performs it if the user confirms, and shows the result. The dialog opens before the plan is read, and
 * replaces any other. `action` is a noun, such as `revert of Pod web`.
 */
export function openDialog(action: string, plan: () => Promise<Stage>): void {
  closeDialog();
  const dialog = h('dialog', { 'aria-labelledby': 'dialog-title' });
  current = dialog;
  const draw = ({ title, content, isFailure, confirm }: Stage): void => {
    const close = button(confirm === undefined ? 'Close' : 'Cancel', closeDialog);
    const perform = confirm && button(confirm.text, () => void run(confirm.run), { class: 'main' });
    dialog.replaceChildren(
      h('h2', { id: 'dialog-title', class: isFailure ? 'alarm' : '', role: isFailure && 'alert' }, title),
      h('div', {}, ...content),
      h('div', { class: 'tools' }, close, perform),
    );
    close.focus();
  };
  const failed = (title: string, error: unknown): Stage | undefined =>
    isSignedOut(error) ? undefined : { title, content: [h('p', {}, textOf(error))], isFailure: true };
  const run = async (work: () => Promise<Stage>): Promise<void> => {
    // The action replaces the button that has opened the dialog, to which the focus would return.
    dialog.addEventListener('close', () => document.getElementById('main')?.focus({ preventScroll: true }));
    draw({ title: `The ${action} is running …`, content: [h('p', {}, 'It continues if you close this.')] });
    const result = await work().catch((error: unknown) => failed(`The ${action} has failed.`, error));
    if (result === undefined) return;
    if (dialog.open && result.content.length > 0) return draw(result);
    if (dialog.open) closeDialog();
    notice(result.title, result.isFailure);
  };
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
  draw({ title: `Planning the ${action}`, content: [loading()] });
  void plan()
    .catch((error: unknown) => failed(`The ${action} is not possible.`, error))
    .then((stage) => stage && draw(stage));
}

import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { terminalUser } from '../../io/node/terminal.ts';

/** The user of a command. */
export interface Dialog {
  show(text: string): void;
  /** Errors: UsageError if there is no terminal. */
  confirm(question: string): Promise<boolean>;
}

/** Returns the dialog of a terminal. `output` gets the plan, which must not precede a report in JSON. */
export const terminalDialog = (output: NodeJS.WriteStream): Dialog => ({
  show: (text) => void output.write(`${text}\n`),
  async confirm(question) {
    const ask = terminalUser();
    if (ask === undefined) throw new UsageError('there is no terminal to confirm on: add --yes, or --dry-run');
    return ask(question);
  },
});

/** Errors: ExitError if the user declines; those of the dialog. */
export async function demandConsent(dialog: Dialog, question: string): Promise<void> {
  if (!(await dialog.confirm(question))) throw new ExitError(EXIT.failure, 'cancelled; nothing was written');
}

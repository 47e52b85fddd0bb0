/** Asks a question whose answer is yes or no. */
export type Ask = (question: string) => Promise<boolean>;

/** Returns a way to ask the user of this process, or undefined unless its input and its messages are on a terminal. */
export function terminalUser(): Ask | undefined {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  return async (question) => {
    const { createInterface } = await import('node:readline/promises');
    const lines = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
    const closed = new Promise<string>((resolve) => lines.once('close', () => resolve('')));
    const answer = await Promise.race([lines.question(`${question} [y/N] `).catch(() => ''), closed]);
    lines.close();
    return /^y(?:es)?$/i.test(answer.trim());
  };
}

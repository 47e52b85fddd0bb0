import { post } from './api.ts';
import type { Reversion, RevertTarget } from './contract.ts';
import { openDialog, type Stage } from './dialog.ts';
import { diffElement } from './diff.ts';
import { h, hint } from './dom.ts';
import { inNamespace } from './text.ts';

/** Shows the diff of a revert, and performs it if the user confirms. `what` completes "Revert …". */
export function offerRevert(
  what: string,
  target: RevertTarget,
  { namespace, reverted }: { readonly namespace: string; reverted(): void },
): void {
  openDialog(`revert of ${what}`, async () => {
    const { lines, notes, isWithheld, offer } = await post<Reversion>('/api/revert/plan', target);
    if (offer === undefined)
      return {
        title: isWithheld ? `Cannot revert ${what} here.` : 'Nothing to revert.',
        isFailure: isWithheld,
        content: notes.map(hint),
      };
    const run = async (): Promise<Stage> => {
      await post('/api/revert', { offer });
      reverted();
      return { title: `Reverted ${what}.`, content: [] };
    };
    const text = h('p', {}, `This updates the object${inNamespace(namespace)} as your user, with these changes:`);
    return {
      title: `Revert ${what}?`,
      content: [text, diffElement(lines), ...notes.map(hint)],
      confirm: { text: 'Revert', run },
    };
  });
}

import { signIn } from './api.ts';
import { h } from './dom.ts';
import { notice, textOf } from './notice.ts';
import type { View } from './view.ts';

/** Creates the sign-in view. */
export function signInView(signedIn: () => void): View {
  const token = h('input', { id: 'token', type: 'password', autocomplete: 'off', required: true });
  const form = h(
    'form',
    { class: 'sign-in' },
    h('label', { for: 'token' }, 'Bearer token of a user of the cluster'),
    token,
    h('button', { type: 'submit', class: 'main' }, 'Sign in'),
  );
  form.onsubmit = (event) => {
    event.preventDefault();
    notice('');
    signIn({ token: token.value.trim() }).then(signedIn, (error: unknown) => notice(textOf(error), true));
  };
  const element = h(
    'section',
    { class: 'narrow' },
    h('h1', {}, 'Sign in'),
    h(
      'p',
      {},
      'Open the link that keelson printed in its terminal. Each link signs in one browser, and the terminal then shows a new one.',
    ),
    h(
      'p',
      {},
      'Or use a token, for example from ',
      h('code', {}, 'kubectl create token NAME'),
      '. You see and do what its user may.',
    ),
    form,
  );
  return { title: 'Sign in', element, run: () => {} };
}

/**
 * Redeems the code of the sign-in link, if there is one, and removes it from the address. Returns the reason if sign-in
 * fails.
 */
export async function useLink(): Promise<string | undefined> {
  const code = /^#sign-in=([\w-]+)$/.exec(location.hash)?.[1];
  if (code === undefined) return undefined;
  history.replaceState(null, '', '/');
  return signIn({ code }).then(() => undefined, textOf);
}

import { forgetSession, get, isSignedOut, signOut } from './api.ts';
import type { SessionInfo } from './contract.ts';
import { deletedView } from './deleted.ts';
import { h, update } from './dom.ts';
import { membersView } from './members.ts';
import { actionBegins, failure, notice } from './notice.ts';
import { objectView } from './object.ts';
import { objectsView } from './objects.ts';
import { keepScroll } from './place.ts';
import { signInView, useLink } from './sign-in.ts';
import { usageView } from './usage.ts';
import type { View } from './view.ts';
import { waitingView } from './waiting.ts';

const [main, nav, user] = ['main', 'nav', 'user'].map((id) => document.getElementById(id)) as [
  HTMLElement,
  HTMLElement,
  HTMLElement,
];
let session: SessionInfo | undefined;
let showing = new AbortController();

/** The namespace shown last. It starts as a service account's own namespace, often the only one that it may see. */
let namespace = 'default';
const homeOf = (name: string): string => /^system:serviceaccount:([^:]+):/.exec(name)?.[1] ?? 'default';

/** Returns the namespace that an address refers to, or undefined if the address is not about objects. */
function namespaceOf(address: string): string | undefined {
  if (address.startsWith('/')) return /\/namespaces\/([^/]+)\//.exec(address)?.[1] ?? '';
  return /^(?:objects|deleted)\/([^/]*)/.exec(address)?.[1];
}

/**
 * Returns the view for an address. `#/api/…` and `#/apis/…` show the object with that API path, `#objects/NAMESPACE`
 * shows a namespace's objects, `#objects/NAMESPACE/FILTER` filters them, and `#deleted/NAMESPACE` shows deleted ones.
 */
function viewOf(info: SessionInfo, address: string): View {
  if (/^\/apis?\//.test(address)) return objectView(address);
  if (address === 'top') return usageView();
  if (address.startsWith('deleted')) return deletedView(decodeURIComponent(namespace));
  if (info.members && !address.startsWith('objects')) return membersView(info);
  return objectsView(decodeURIComponent(namespace), decodeURIComponent(address.split('/')[2] ?? ''));
}

function show(view: View): void {
  showing.abort();
  showing = new AbortController();
  document.title = `${view.title} · Keelson`;
  main.replaceChildren(view.element);
  scrollTo(0, 0);
  view.run(showing.signal);
}

function route(): void {
  if (session === undefined) return;
  notice('');
  const address = location.hash.slice(1);
  namespace = namespaceOf(address) ?? namespace;
  const isMembers = session.members && (address === '' || address === 'members');
  const isDeleted = address.startsWith('deleted');
  const isTop = address === 'top';
  const link = (href: string, text: string, isCurrent: boolean): HTMLElement =>
    h('a', { href, 'aria-current': isCurrent && 'page' }, text);
  update(
    nav,
    session.members && link('#members', 'Members', isMembers),
    session.usage && link('#top', 'Top', isTop),
    link(`#objects/${namespace}`, 'Objects', !isMembers && !isDeleted && !isTop),
    link(`#deleted/${namespace}`, 'Deleted', isDeleted),
  );
  show(viewOf(session, address));
}

async function begin(): Promise<void> {
  try {
    session = await get<SessionInfo>('/api/session');
    namespace = homeOf(session.user);
  } catch (error) {
    if (isSignedOut(error)) return signedOut();
    failure(error);
    return show(waitingView(() => void begin()));
  }
  const leave = (): void => void signOut().then(signedOut, failure);
  update(
    user,
    h('span', { class: 'name' }, session.user),
    h('button', { type: 'button', class: 'quiet', onclick: leave }, 'Sign out'),
  );
  route();
}

function signedOut(): void {
  session = undefined;
  update(nav);
  update(user);
  show(signInView(() => void begin()));
  notice(forgetSession() ? 'You are signed out: the session has ended.' : '');
}

/** Redeems the sign-in link, if there is one, and shows the view for the address. */
async function enter(): Promise<void> {
  const refusal = await useLink();
  await begin();
  // A browser that is already signed in does not need the link.
  if (refusal !== undefined && session === undefined) notice(refusal, true);
}

main.addEventListener(
  'click',
  ({ target }) => {
    if (target instanceof Element && target.closest('button') !== null) actionBegins();
  },
  { capture: true },
);
keepScroll();
addEventListener('signed-out', () => {
  // Concurrent requests are all rejected, so handle only the first rejection.
  if (session !== undefined) signedOut();
});
addEventListener('hashchange', () => {
  if (location.hash.startsWith('#sign-in=')) void enter();
  else route();
  main.focus({ preventScroll: true });
});
await enter();

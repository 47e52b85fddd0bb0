import { address, hrefOf } from './address.ts';
import { adoptSession, cancelReads, get, isSignedOut, signOut } from './api.ts';
import { changesView } from './changes.ts';
import type { SessionInfo } from './contract.ts';
import { deletedView } from './deleted.ts';
import { closeDialog } from './dialog.ts';
import { button, h, update } from './dom.ts';
import { membersView } from './members.ts';
import { forgetNamespaces } from './namespaces.ts';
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

/** Returns the views that a user may open. The first is the default. */
function tabsOf(info: SessionInfo): readonly { name: string; text: string; href: string; open(): View }[] {
  const scoped = (name: string, text: string, view: (namespace: string) => View) => ({
    name,
    text,
    href: hrefOf(name, namespace),
    open: () => view(namespace),
  });
  return [
    ...(info.members ? [{ name: 'members', text: 'Members', href: '#members', open: () => membersView(info) }] : []),
    scoped('objects', 'Objects', objectsView),
    scoped('changes', 'Changes', changesView),
    scoped('deleted', 'Deleted', deletedView),
    ...(info.usage ? [{ name: 'top', text: 'Top', href: '#top', open: usageView }] : []),
  ];
}

/** Removes the view, with its dialog and its pending reads. */
function clear(): void {
  showing.abort();
  cancelReads();
  closeDialog();
  main.replaceChildren();
}

function show(view: View): void {
  clear();
  showing = new AbortController();
  document.title = `${view.title} · Keelson`;
  main.append(view.element);
  scrollTo(0, 0);
  view.run(showing.signal);
}

function route(): void {
  if (session === undefined) return;
  notice('');
  const { view, namespace: named } = address();
  namespace = named ?? namespace;
  const isObject = view.startsWith('/');
  const tabs = tabsOf(session);
  const tab = tabs.find(({ name }) => name === (isObject ? 'objects' : view)) ?? tabs[0];
  update(nav, ...tabs.map((each) => h('a', { href: each.href, 'aria-current': each === tab && 'page' }, each.text)));
  if (tab !== undefined) show(isObject ? objectView(view) : tab.open());
}

/** Shows the address as the user of the browser's latest session. */
async function begin(): Promise<void> {
  if (session !== undefined) leave();
  cancelReads();
  const hadSession = adoptSession();
  try {
    session = await get<SessionInfo>('/api/session');
    namespace = homeOf(session.user);
  } catch (error) {
    if (isSignedOut(error)) return signedOut(hadSession ? ENDED : '');
    failure(error);
    return show(waitingView(() => void begin()));
  }
  const end = (): void => void signOut().then(() => signedOut(''), failure);
  update(user, h('span', { class: 'name' }, session.user), button('Sign out', end, { class: 'quiet' }));
  route();
}

/** Removes all that the session's user has seen. */
function leave(): void {
  session = undefined;
  update(nav);
  update(user);
  forgetNamespaces();
  clear();
}

const ENDED = 'You are signed out: the session has ended.';

function signedOut(why: string): void {
  leave();
  show(signInView(() => void begin()));
  notice(why);
}

/** Redeems the sign-in link, if there is one, and shows the view for the address. */
async function enter(): Promise<void> {
  leave();
  const refusal = await useLink();
  await begin();
  // A browser that is already signed in does not need the link.
  if (refusal !== undefined && session === undefined) notice(refusal, true);
}

addEventListener(
  'click',
  (event) => {
    if (!(event.target instanceof Element) || event.target.closest('button') === null) return;
    // The first click of a double click may have put another button under the pointer.
    if (event.detail > 1) event.stopPropagation();
    else actionBegins();
  },
  { capture: true },
);
keepScroll();
addEventListener('signed-out', () => {
  // Concurrent requests are all rejected, so handle only the first rejection.
  if (session !== undefined) signedOut(ENDED);
});
// Another tab has signed in or out.
addEventListener('storage', () => void begin());
addEventListener('hashchange', () => {
  const focused = document.activeElement?.id ?? '';
  if (location.hash.startsWith('#sign-in=')) void enter();
  else route();
  // Each arrow key in the list of namespaces opens another view, so the list keeps the focus.
  (document.getElementById(focused) ?? main).focus({ preventScroll: true });
});
await enter();

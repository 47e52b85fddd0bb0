import { type Mutation, planted } from './mutation.ts';

/** Planted bugs in watches. */
export const WATCH_MUTATIONS: readonly Mutation[] = [
  planted('watch-loses-an-event-when-slow', {
    story: 'etcd #17529: a watcher whose client does not read resumes after the revision that did not fit',
    profile: 'slow-watchers',
    file: 'watch/hub.js',
    find: 'this.#fallBehind(watcher, first.revision);',
    replace: 'this.#fallBehind(watcher, first.revision + 1);',
  }),
  planted('watch-tells-twice', {
    story: 'a watcher that fell behind resumes at the last revision that it received',
    profile: 'slow-watchers',
    file: 'watch/hub.js',
    find: 'this.#fallBehind(watcher, first.revision);',
    replace: 'this.#fallBehind(watcher, first.revision - 1);',
  }),
  planted('watch-event-doubled', {
    story: 'etcd #17247: a transaction of several changes delivers one of them twice',
    file: 'storage/mvcc/store.js',
    find: 'return changes;',
    replace: 'return changes.length > 1 ? [...changes, changes[0]] : changes;',
  }),
  planted('watch-splits-a-revision', {
    story: 'catching up counts events instead of revisions, and cuts a transaction in two',
    profile: 'slow-watchers',
    file: 'storage/mvcc/history.js',
    find: 'if (main !== newest && ++revisions > limitRevisions)',
    replace: 'if (++revisions > limitRevisions)',
  }),
  planted('watch-fragments-unmarked', {
    story: 'fragments of one response look like whole ones: half a transaction is acted upon',
    profile: 'slow-watchers',
    file: 'watch/delivery.js',
    find: 'fragment: i < runs.length - 1',
    replace: 'fragment: false',
  }),
  planted('watch-progress-too-early', {
    story: 'etcd #15220: a progress notification overtakes undelivered events',
    profile: 'slow-watchers',
    file: 'watch/hub.js',
    find: 'if (!stream.progressRequested || stream.behindCount > 0 || stream.hasUnreadProgress)',
    replace: 'if (!stream.progressRequested || stream.hasUnreadProgress)',
  }),
  planted('watch-of-the-future-told-old-events', {
    story: 'etcd #20221: a watch that starts at a later revision receives earlier events',
    profile: 'slow-watchers',
    file: 'watch/watcher.js',
    find: 'next: request.startRevision === 0 ? revision + 1 : request.startRevision,',
    replace: 'next: request.startRevision === 0 ? revision + 1 : Math.min(request.startRevision, revision + 1),',
  }),
  planted('watch-of-the-future-told-old-progress', {
    story: 'etcd #20221: a watch receives progress before the store has reached its start revision',
    file: 'watch/hub.js',
    find: ' && watcher.startRevision <= this.#revision)',
    replace: ')',
  }),
  planted('watch-travels-back-in-time', {
    story: 'etcd #15271: when a snapshot replaces the store, watchers restart at their start revisions',
    profile: 'snapshots',
    file: 'watch/hub.js',
    find: 'watcher.next = Math.max(watcher.next, offered);',
    replace: '',
  }),
  planted('watch-forgets-a-snapshot', {
    story: 'watchers are not notified that a snapshot replaced the store: its events are never delivered',
    profile: 'snapshots',
    file: 'member/composition.js',
    find: 'context.watches.reset(revision, compactRevision);',
    replace: '',
  }),
  planted('watch-ended-without-need', {
    story: 'a watch that starts at the compact revision itself, which is still there, is cancelled',
    profile: 'slow-watchers',
    file: 'watch/hub.js',
    find: 'if (watcher.next < this.#compactRevision)',
    replace: 'if (watcher.next <= this.#compactRevision)',
  }),
  planted('prev-kv-off-by-one', {
    story: 'a watch that catches up receives the new value as the previous one',
    file: 'storage/mvcc/history.js',
    find: 'versionAt(lists, list, main - 1)',
    replace: 'versionAt(lists, list, main)',
  }),
  planted('informer-loses-events-when-slow', {
    story: 'a watch of the API server whose client reads late skips the events that it missed',
    profile: 'api-servers',
    file: 'apiserver/handlers/watcher.js',
    find: 'return this.#take(cache.since(this.#position) ?? []);',
    replace: 'return;',
  }),
];

import { ApiError } from '../../errors.ts';
import { assignOwn, type KubeObject } from '../../scheme/json.ts';
import type { Access } from '../local-client.ts';
import type { Feeds } from './feeds.ts';
import type { Edit, HostCalls } from './protocol.ts';

/** Returns the answers to the requests of the guest. They use the host's own client. */
export function hostCalls({ services: { calls }, client }: Access, feeds: Feeds): HostCalls {
  return {
    follow: ({ feed, resource }) => feeds.follow(feed, resource),
    waitFor: ({ feed, revision, timeoutMs }) => feeds.cacheOf(feed).waitFor(revision, timeoutMs),
    waitFresh: ({ feed }) => feeds.cacheOf(feed).waitFresh(),
    live: (call) => calls.live(call).then((object) => object && withoutManagers(object)),
    create: (call) => calls.create(call).then(call.isBrief ? brief : withoutManagers),
    apply: (call) => calls.apply(call).then(withoutManagers),
    bind: (call) => calls.bind(call),
    remove: (call) => calls.remove(call),
    async edit(call) {
      try {
        const written = await calls.replace(call, (stored) => edited(stored, call.edit));
        return { isWritten: true, object: call.isBrief ? brief(written) : withoutManagers(written) };
      } catch (error) {
        if (error instanceof OtherVersion) return { isWritten: false, object: withoutManagers(error.stored) };
        throw error;
      }
    },
    readScale: ({ namespace, target }) => client.scales.read(namespace, target),
    writeScale: ({ namespace, target, change }) => client.scales.write(namespace, target, change),
    readAggregated: client.readAggregated,
    authorize: (attributes) => client.authorizer.authorize(attributes),
    issueLegacyToken: (subject) => client.credentials.issueLegacyToken(subject),
  };
}

/** The stored object is not the version that an edit was computed from. */
class OtherVersion extends ApiError {
  readonly stored: KubeObject;

  constructor(stored: KubeObject) {
    super(409, 'Conflict', 'the object has changed');
    this.stored = stored;
  }
}

/** Errors: OtherVersion. */
function edited(stored: KubeObject, edit: Edit | undefined): KubeObject {
  const { resourceVersion, managedFields } = stored.metadata ?? {};
  if (edit === undefined || edit.resourceVersion !== resourceVersion) throw new OtherVersion(stored);
  const next = { ...stored };
  assignOwn(next, edit.replaced);
  for (const field of edit.removed) delete next[field];
  if (managedFields !== undefined && next.metadata !== undefined) next.metadata.managedFields = managedFields;
  return next;
}

function brief({ metadata: { name = '', resourceVersion = '', generation } = {} }: KubeObject): KubeObject {
  return { metadata: { name, resourceVersion, ...(generation === undefined ? {} : { generation }) } };
}

function withoutManagers(object: KubeObject): KubeObject {
  const { managedFields: _, ...metadata } = object.metadata ?? {};
  return { ...object, metadata };
}

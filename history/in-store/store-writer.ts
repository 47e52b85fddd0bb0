import type { PastServices } from '../../apiserver/endpoints/past.ts';
import { admitValidation } from '../../apiserver/registry/admit.ts';
import type { Charge } from '../../apiserver/registry/charge.ts';
import { copyObject } from '../../apiserver/registry/object-meta.ts';
import type { RequestContext } from '../../apiserver/request.ts';
import { PAST_LIMITS } from '../limits.ts';
import type { PastObjects } from '../objects.ts';
import { type Item, titleOf } from '../undelete/item.ts';
import type { UndeleteWriter } from '../undelete/writer.ts';
import { Allocations } from './allocations.ts';
import { Transactions } from './transactions.ts';

export interface StoreWriterParts extends Pick<PastServices, 'store' | 'clock' | 'catalog' | 'admission' | 'pools'> {
  readonly objects: PastObjects;
  readonly context: RequestContext;
  readonly signal: AbortSignal;
  readonly skipAdmission: boolean;
}

/** Returns the writer that stores objects as they were. Validating admission treats each as the caller's own creation. */
export function storeWriter(parts: StoreWriterParts): UndeleteWriter {
  const { audit } = parts.context;
  const allocations = new Allocations(parts.pools, parts.clock);
  return {
    limits: { objects: PAST_LIMITS.undeleteObjects, bytes: PAST_LIMITS.undeleteBytes },
    tryCreate: (item) => admit(item, parts, { dryRun: true }),
    async prepare({ items, revision }, { isShown }) {
      audit?.annotate('undelete.keelson/revision', String(revision));
      for (const item of isShown ? items : [])
        if (item.todo === 'create') await allocations.reserve(item, { dryRun: true });
      return [];
    },
    async write({ items, named }) {
      const admitted = (item: Item) => admit(item, parts, { dryRun: false });
      try {
        await new Transactions({ ...parts, allocations, named, admit: admitted }, items).run();
        return [];
      } finally {
        audit?.annotate('undelete.keelson/restored', restoredText(items));
      }
    },
  };
}

/** Runs validating admission as for a POST by the caller. The object was mutated when it was first created. */
async function admit(
  item: Item,
  parts: StoreWriterParts,
  { dryRun }: { readonly dryRun: boolean },
): Promise<Charge | undefined> {
  if (parts.skipAdmission) return undefined;
  const { catalog, context } = parts;
  const { namespace, name, object } = item;
  const { group, plural: resource } = item.definition;
  const version = object.apiVersion?.split('/').at(-1) ?? '';
  const definition = catalog.lookup(group, version, resource) ?? { ...item.definition, version };
  const request = { isResourceRequest: true, verb: 'create', group, version, resource, namespace, name: '' };
  const info = { ...context.info, ...request, parts: [resource] };
  const options = { dryRun, context: { ...context, info } };
  const target = { definition, namespace, name, subresource: '', options };
  return admitValidation(parts, target, { operation: 'CREATE', object: copyObject(object) });
}

function restoredText(items: readonly Item[]): string {
  const written = items.filter(({ outcome, todo }) => outcome === 'restored' && todo !== 'create');
  const more = written.length - PAST_LIMITS.auditedObjects;
  return [...written.slice(0, PAST_LIMITS.auditedObjects).map(titleOf), ...(more > 0 ? [`${more} more`] : [])].join(
    ', ',
  );
}

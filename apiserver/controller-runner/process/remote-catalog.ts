import { KINDS } from '../../api/kinds.ts';
import type { Discovery, ServedKind } from '../../controller-api/api-client.ts';
import type { ResourceName } from '../object-calls.ts';
import { type KindFacts, pathOfResource } from './protocol.ts';

export type RemoteKind = KindFacts & ServedKind;

/** A copy of the catalog in the guest. */
export class RemoteCatalog implements Discovery {
  readonly #kinds = new Map<string, RemoteKind>();

  /** Adds, replaces or, without facts, removes a kind. */
  set(resource: ResourceName, facts: KindFacts | undefined): void {
    const path = pathOfResource(resource);
    if (facts === undefined) this.#kinds.delete(path);
    else {
      const schema = facts.schema ?? KINDS.find((one) => pathOfResource(one) === path)?.schema ?? {};
      this.#kinds.set(path, { ...facts, schema });
    }
  }

  all(): readonly RemoteKind[] {
    return [...this.#kinds.values()];
  }

  lookup(group: string, version: string, plural: string): RemoteKind | undefined {
    return this.#kinds.get(pathOfResource({ group, version, plural }));
  }

  lookupKind(group: string, version: string, kind: string): RemoteKind | undefined {
    return this.all().find((one) => one.group === group && one.version === version && one.kind === kind);
  }
}

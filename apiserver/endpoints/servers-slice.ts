import type { Clock } from '../../io/interfaces.ts';
import type { EndpointSlice } from '../api/discovery/endpoint-slice.ts';
import type { AccessAttributes, Authorizer } from '../authz/authorizer.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { Registry } from '../registry/registry.ts';
import type { UserInfo } from '../request.ts';
import { ANNOUNCE_LIMITS } from './limits.ts';

const READ: Omit<AccessAttributes, 'user'> = {
  verb: 'get',
  resourceRequest: true,
  group: 'discovery.k8s.io',
  version: 'v1',
  resource: 'endpointslices',
  subresource: '',
  namespace: 'default',
  name: 'kubernetes',
  path: '',
};

interface SliceParts {
  readonly clock: Clock;
  readonly catalog: Catalog;
  readonly registry: Registry;
  readonly authorizer: Authorizer;
}

/** The EndpointSlice that lists the API servers, read once for all balancers. */
export class ServersSlice {
  readonly #parts: SliceParts;
  /** Empty while there is none, as on loopback addresses, so that balancers do not ask for it themselves. */
  #slice: object = {};
  #readMs = Number.NEGATIVE_INFINITY;

  constructor(parts: SliceParts) {
    this.#parts = parts;
  }

  /** Returns the last known ports and addresses, and refreshes them in the background. */
  read(): object {
    const nowMs = this.#parts.clock.nowMs();
    if (nowMs - this.#readMs >= ANNOUNCE_LIMITS.sliceIntervalMs) {
      this.#readMs = nowMs;
      this.#refresh().catch(() => undefined);
    }
    return this.#slice;
  }

  /** Reports whether a user may read the slice. It never rejects. */
  allows(user: UserInfo): Promise<boolean> {
    return this.#parts.authorizer.authorize({ ...READ, user }).then(
      ({ decision }) => decision === 'allow',
      () => false,
    );
  }

  async #refresh(): Promise<void> {
    const { catalog, registry } = this.#parts;
    const definition = catalog.lookup(READ.group, READ.version, READ.resource);
    if (definition === undefined) return;
    const { ports, endpoints } = (await registry.get(definition, READ.namespace, READ.name)) as EndpointSlice;
    this.#slice = {
      ports: ports?.map(({ port }) => ({ port })),
      endpoints: endpoints?.map(({ addresses }) => ({ addresses })),
    };
  }
}

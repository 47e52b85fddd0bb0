import { Cancellation } from '../../base/cancel.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { RequestCharge } from '../accounts/charge.ts';
import { isObjectHeartbeat } from '../accounts/heartbeats.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import { type AuditRecord, microTime } from '../audit/record.ts';
import { authorize } from '../authz/authorize.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { ApiError, internalError, noSuchPath } from '../errors.ts';
import { clusterOf } from '../registry/cluster.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { DeleteOptions, Registry, WriteOptions } from '../registry/registry.ts';
import type { StoreRegistry } from '../registry/store-registry.ts';
import type { Change } from '../registry/update.ts';
import type { RequestContext, RequestInfo, Verb } from '../request.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { BASELINE_FEATURES, type Features } from '../scheme/features.ts';
import type { JsonObject, KubeObject } from '../scheme/json.ts';
import type { LeaderFence } from '../store/leader-fence.ts';
import { gitVersionOf } from '../version.ts';
import type { ControllerServices } from './controller.ts';
import { type Identity, identityOf } from './identities.ts';

export interface RequestParts extends Pick<ControllerServices, 'catalog' | 'clock' | 'random'> {
  readonly registry: Registry & Pick<StoreRegistry, 'createSubresource' | 'repeatIfOutdated'>;
  readonly authorizer: Authorizer;
  readonly audit: AuditLog | undefined;
  readonly accounts?: Accounts;
  readonly features?: Features;
}

interface Target {
  readonly definition: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
  readonly subresource?: string;
}

/** Returns the registry that a component writes through. */
export type RegistryOf = (component: string, leader?: LeaderFence) => ControllerRegistry;

/** Returns the registries of all components. */
export const controllerRegistries =
  (parts: RequestParts): RegistryOf =>
  (component, leader) =>
    new ControllerRegistry(parts, identityOf(component), leader);

/**
 * The registry as one controller uses it: each write is audited, authorized and admitted like a client's request, and
 * fenced by the controller's leadership.
 */
export class ControllerRegistry implements Registry {
  readonly #parts: RequestParts;
  readonly #userAgent: string;
  readonly #identity: Identity;
  readonly #leader: LeaderFence | undefined;

  constructor(parts: RequestParts, identity: Identity, leader: LeaderFence | undefined) {
    this.#userAgent = `${identity.program}/${gitVersionOf((parts.features ?? BASELINE_FEATURES).release)}`;
    this.#parts = parts;
    this.#identity = identity;
    this.#leader = leader;
  }

  get(...call: Parameters<Registry['get']>): ReturnType<Registry['get']> {
    return this.#parts.registry.get(...call);
  }

  isEmpty(...call: Parameters<Registry['isEmpty']>): Promise<boolean> {
    return this.#parts.registry.isEmpty(...call);
  }

  cache(...call: Parameters<Registry['cache']>): ReturnType<Registry['cache']> {
    return this.#parts.registry.cache(...call);
  }

  managedKind(...call: Parameters<Registry['managedKind']>): ReturnType<Registry['managedKind']> {
    return this.#parts.registry.managedKind(...call);
  }

  async create(...[definition, namespace, body, options]: Parameters<Registry['create']>): Promise<KubeObject> {
    const { object } = await this.#send('create', { definition, namespace, name: '' }, async (context, served) => {
      context.audit?.requestObject(body);
      return {
        object: await this.#parts.registry.create(served, namespace, body, this.#options(options, context)),
      };
    });
    return object;
  }

  update(
    ...[definition, namespace, name, change, options = {}]: Parameters<Registry['update']>
  ): ReturnType<Registry['update']> {
    const { subresource = '', isApplied } = options;
    const { patches } = this.#identity;
    const endpoint = subresource === '' ? definition.plural : `${definition.plural}/${subresource}`;
    const verb = isApplied || patches.includes('*') || patches.includes(endpoint) ? 'patch' : 'update';
    const target = { definition, namespace, name, subresource };
    return this.#send(verb, target, (context, served) => {
      const recorded: Change = async (current) => {
        const next = await change(current);
        context.audit?.requestObject(viewOf(target, next));
        return next;
      };
      return this.#parts.registry.update(served, namespace, name, recorded, this.#options(options, context));
    });
  }

  delete(
    ...[definition, namespace, name, options = {}]: Parameters<Registry['delete']>
  ): ReturnType<Registry['delete']> {
    return this.#send('delete', { definition, namespace, name }, (context, served) => {
      context.audit?.requestObject(bodyOf(options));
      return this.#parts.registry.delete(served, namespace, name, this.#options(options, context));
    });
  }

  /** Posts `body` to a subresource such as `binding`. Errors: ApiError. */
  async createSubresource(target: Required<Target>, body: KubeObject): Promise<void> {
    const action = target.definition.subresources.find(({ name }) => name === target.subresource);
    if (action?.type !== 'action') throw noSuchPath();
    await this.#send('create', target, async (context) => {
      context.audit?.requestObject(body);
      const options = { context, leader: this.#leader, cluster: clusterOf(this.#parts) };
      return { object: await this.#parts.registry.createSubresource(target, action, body, options) };
    });
  }

  /** The registry admits the writes that have a context. */
  #options(options: WriteOptions | undefined, context: RequestContext): WriteOptions {
    const leader = this.#leader;
    return this.#identity.skips.includes('admission') ? { ...options, leader } : { ...options, leader, context };
  }

  async #send<T extends { readonly object: KubeObject }>(
    verb: Verb,
    target: Target,
    write: (context: RequestContext, definition: ResourceDefinition) => Promise<T>,
  ): Promise<T> {
    const { user, skips } = this.#identity;
    const info = infoOf(verb, target);
    const auditId = this.#parts.audit === undefined ? '' : this.#parts.random.uuid();
    const audit = await this.#beginRecord(info, auditId);
    const { accounts } = this.#parts;
    const queue = isObjectHeartbeat(info) ? 'heartbeats' : 'requests';
    const charge = accounts && new RequestCharge(accounts, user, { queue, definition: target.definition, verb });
    charge?.addNamespace(info.namespace);
    let status = verb === 'create' ? 201 : 200;
    try {
      if (!skips.includes('authorization')) await authorize(this.#parts.authorizer, info, user, audit);
      await charge?.nextSlice();
      const query = new URLSearchParams();
      const signal = new Cancellation();
      const context: RequestContext = {
        info,
        user,
        userAgent: this.#userAgent,
        auditId,
        audit,
        query,
        signal,
        charge,
        isInternal: true,
        warn() {},
      };
      const result = await this.#parts.registry.repeatIfOutdated({ verb, resource: info }, (dependencies) =>
        write({ ...context, dependencies }, this.#served(target.definition)),
      );
      const isShown = audit?.rule.level === 'RequestResponse';
      audit?.answered(status, isShown ? encode(viewOf(target, result.object)) : undefined);
      return result;
    } catch (error) {
      const failure = error instanceof ApiError ? error : internalError('this request failed unexpectedly');
      status = failure.code;
      audit?.answered(status, encode(failure.toStatus()));
      throw error;
    } finally {
      charge?.answer(status, { isWatch: false });
      charge?.close();
      await audit?.reach('ResponseComplete');
    }
  }

  /** Returns the present definition of a custom resource. Errors: ApiError 404. */
  #served(definition: ResourceDefinition): ResourceDefinition {
    const { group, version, plural, source } = definition;
    const served =
      source === undefined || source.holds() ? definition : this.#parts.catalog.lookup(group, version, plural);
    if (served === undefined) throw noSuchPath();
    return served;
  }

  /** Returns undefined if the request is not recorded. Errors: ApiError 500 in blocking-strict mode. */
  async #beginRecord(info: RequestInfo, auditId: string): Promise<AuditRecord | undefined> {
    const { audit } = this.#parts;
    if (audit === undefined) return undefined;
    const { user } = this.#identity;
    const { verb, path: requestUri } = info;
    const record = audit.begin({
      info,
      user,
      userAgent: this.#userAgent,
      auditId,
      verb,
      requestUri,
      sourceIps: ['::1'],
      receivedAt: microTime(),
    });
    if (record.rule.level === 'None') return undefined;
    await audit.receive(record);
    return record;
  }
}

/** Returns the attributes that the same request would have over HTTP. */
function infoOf(verb: Verb, { definition, namespace, name, subresource = '' }: Target): RequestInfo {
  const { group, version, plural: resource } = definition;
  const parts = [resource, name, subresource].filter((part) => part !== '');
  const base = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  return {
    isResourceRequest: true,
    path: `${base}${namespace === '' ? '' : `/namespaces/${namespace}`}/${parts.join('/')}`,
    verb,
    apiPrefix: group === '' ? 'api' : 'apis',
    group,
    version,
    namespace: group === '' && resource === 'namespaces' ? name : namespace,
    resource,
    subresource,
    name,
    parts,
    fieldSelector: '',
    labelSelector: '',
  };
}

/** Returns the object as its endpoint shows it: a policy that records a Scale must not reveal the whole object. */
function viewOf({ definition, subresource }: Target, object: KubeObject): KubeObject {
  const endpoint = definition.subresources.find(({ name }) => name === subresource);
  return endpoint?.type === 'view' ? endpoint.view.read(object) : object;
}

const bodyOf = ({ gracePeriodSeconds, preconditions, propagationPolicy }: DeleteOptions): JsonObject => ({
  kind: 'DeleteOptions',
  apiVersion: 'v1',
  ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
  ...(preconditions && { preconditions }),
  ...(propagationPolicy && { propagationPolicy }),
});

const encode = (object: JsonObject): Buffer => Buffer.from(writeJson(object));

import type { ClusterRoleBinding } from '../api/rbac/cluster-role-binding.ts';
import type { Subject as ApiSubject } from '../api/rbac/rbac-shapes.ts';
import type { Role } from '../api/rbac/role.ts';
import type { RoleBinding } from '../api/rbac/role-binding.ts';
import type { CachedObject, CacheEvent, ResourceCache } from '../cache/types.ts';
import type { UserInfo } from '../request.ts';
import type { PolicyRule } from './authorizer.ts';

/** A user, group or service account that a binding names. */
export interface Subject {
  readonly kind: 'User' | 'Group' | 'ServiceAccount';
  readonly name: string;
  readonly namespace: string;
}

export interface Binding {
  readonly kind: 'ClusterRoleBinding' | 'RoleBinding';
  readonly name: string;
  /** '' for ClusterRoleBinding. */
  readonly namespace: string;
  readonly subjects: readonly Subject[];
  readonly roleKind: string;
  readonly roleName: string;
}

/** The caches of the four RBAC kinds. */
export interface RbacCaches {
  readonly clusterRoles: ResourceCache;
  readonly clusterRoleBindings: ResourceCache;
  readonly roles: ResourceCache;
  readonly roleBindings: ResourceCache;
}

/** Finds the bindings that name a user or one of the user's groups without reading all of them; follows the caches. */
export class PolicyIndex {
  readonly #caches: RbacCaches;
  /** `namespace` -> subject key -> bindings by name; '' holds the ClusterRoleBindings. */
  readonly #bySubject = new Map<string, Map<string, Map<string, Binding>>>();
  readonly #rules = new WeakMap<CachedObject, readonly PolicyRule[]>();
  readonly #unsubscribe: (() => void)[] = [];

  constructor(caches: RbacCaches) {
    this.#caches = caches;
  }

  /** Resolves when all four caches are filled and indexed. */
  async start(): Promise<void> {
    const { clusterRoles, clusterRoleBindings, roles, roleBindings } = this.#caches;
    await Promise.all([clusterRoles.ready(), clusterRoleBindings.ready(), roles.ready(), roleBindings.ready()]);
    for (const cache of [clusterRoleBindings, roleBindings]) {
      this.#unsubscribe.push(cache.subscribe((events) => this.#follow(events)));
      for (const object of cache.listReadable()) this.#put(bindingOf(object));
    }
  }

  /** Resolves when the index has every write that was acknowledged before the call. Errors: ApiError. */
  async waitFresh(): Promise<void> {
    const { clusterRoles, clusterRoleBindings, roles, roleBindings } = this.#caches;
    await Promise.all([clusterRoles, clusterRoleBindings, roles, roleBindings].map((cache) => cache.waitFresh()));
  }

  close(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
  }

  /**
   * Bindings of `namespace` ('' = ClusterRoleBindings) that name the user or a group of theirs, with the key of the
   * subject that does.
   */
  bindingsFor(user: UserInfo, namespace: string): readonly { readonly binding: Binding; readonly key: string }[] {
    const here = this.#bySubject.get(namespace);
    if (here === undefined) return [];
    const found = new Map<string, { binding: Binding; key: string }>();
    for (const key of keysOf(user)) {
      for (const binding of here.get(key)?.values() ?? []) {
        if (!found.has(binding.name)) found.set(binding.name, { binding, key });
      }
    }
    return [...found.values()];
  }

  /** Returns the rules of the role that a binding refers to, or an error message if the role does not exist. */
  rulesOf(binding: Pick<Binding, 'roleKind' | 'roleName' | 'namespace'>): readonly PolicyRule[] | string {
    const isCluster = binding.roleKind === 'ClusterRole';
    const cached = isCluster
      ? this.#caches.clusterRoles.get('', binding.roleName)
      : this.#caches.roles.get(binding.namespace, binding.roleName);
    if (cached === undefined) {
      return `${isCluster ? 'clusterrole' : 'role'}.rbac.authorization.k8s.io ${JSON.stringify(binding.roleName)} not found`;
    }
    let rules = this.#rules.get(cached);
    if (rules === undefined) this.#rules.set(cached, (rules = rulesIn(cached.object() as Role)));
    return rules;
  }

  #follow(events: readonly CacheEvent[]): void {
    for (const { type, object, previous } of events) {
      if (previous !== undefined) this.#remove(bindingOf(previous));
      if (type === 'DELETED') this.#remove(bindingOf(object));
      else this.#put(bindingOf(object));
    }
  }

  #put(binding: Binding): void {
    for (const subject of binding.subjects) {
      const here = getOrAdd(this.#bySubject, binding.namespace, () => new Map<string, Map<string, Binding>>());
      getOrAdd(here, keyOf(subject), () => new Map<string, Binding>()).set(binding.name, binding);
    }
  }

  #remove(binding: Binding): void {
    const here = this.#bySubject.get(binding.namespace);
    if (here === undefined) return;
    for (const subject of binding.subjects) {
      const bindings = here.get(keyOf(subject));
      bindings?.delete(binding.name);
      if (bindings?.size === 0) here.delete(keyOf(subject));
    }
    if (here.size === 0) this.#bySubject.delete(binding.namespace);
  }
}

function getOrAdd<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}

const SERVICE_ACCOUNT_PREFIX = 'system:serviceaccount:';

/** A service account is reached both as itself and as the user of that name. */
function keyOf(subject: Subject): string {
  if (subject.kind === 'Group') return `g ${subject.name}`;
  if (subject.kind === 'User') return `u ${subject.name}`;
  return `u ${SERVICE_ACCOUNT_PREFIX}${subject.namespace}:${subject.name}`;
}

const keysOf = (user: UserInfo): readonly string[] => [`u ${user.name}`, ...user.groups.map((group) => `g ${group}`)];

/** Converts a binding for the index. A service account without a namespace is in the binding's. */
function bindingOf(cached: CachedObject): Binding {
  const { kind, metadata, subjects = [], roleRef } = cached.object() as ClusterRoleBinding | RoleBinding;
  const { name = '', namespace = '' } = metadata;
  return {
    kind: kind === 'ClusterRoleBinding' ? 'ClusterRoleBinding' : 'RoleBinding',
    name,
    namespace,
    subjects: subjects.flatMap((subject) => subjectIn(subject, namespace)),
    roleKind: roleRef.kind,
    roleName: roleRef.name,
  };
}

function subjectIn({ kind, name, namespace }: ApiSubject, bindingNamespace: string): readonly Subject[] {
  if (kind === 'User' || kind === 'Group') return [{ kind, name, namespace: '' }];
  if (kind !== 'ServiceAccount') return [];
  const home = namespace || bindingNamespace;
  return home === '' ? [] : [{ kind, name, namespace: home }];
}

/** Returns the rules of a Role or ClusterRole. */
export const rulesIn = ({ rules }: Pick<Role, 'rules'>): readonly PolicyRule[] =>
  (rules ?? []).map((rule) => ({ ...rule, verbs: rule.verbs ?? [] }));

/** Returns the subject of a binding that `bindingsFor` found by this key. */
export const subjectOf = ({ subjects }: Binding, key: string): Subject =>
  subjects.find((subject) => keyOf(subject) === key) as Subject;

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { AuthClient } from '../../etcd-client/auth-client.ts';
import type { CallOptions } from '../../etcd-client/kv-client.ts';
import type { AuthChange } from '../../proto/gen/command.ts';
import {
  type AuthDisableResponse,
  type AuthEnableResponse,
  type AuthenticateRequest,
  type AuthenticateResponse,
  type AuthRoleAddRequest,
  type AuthRoleDeleteRequest,
  type AuthRoleGetRequest,
  type AuthRoleGetResponse,
  type AuthRoleGrantPermissionRequest,
  type AuthRoleListResponse,
  type AuthRoleRevokePermissionRequest,
  type AuthStatusResponse,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserDeleteRequest,
  type AuthUserGetRequest,
  type AuthUserGetResponse,
  type AuthUserGrantRoleRequest,
  type AuthUserListResponse,
  type AuthUserRevokeRoleRequest,
  type Permission,
  PermissionType,
  type ResponseHeader,
} from '../../proto/gen/etcd.ts';
import { type AuthStore, ROOT } from '../../storage/auth/auth-store.ts';
import { checkRoot, type Rights } from '../../storage/auth/authorize.ts';
import type { Deadline } from '../clients/deadline.ts';
import { TOKEN_LIMITS } from '../limits.ts';
import type { Member } from '../member.ts';
import { Access, type RightsCheck } from './access.ts';

/** The response to every change. */
interface Done {
  readonly header: ResponseHeader;
}

/** Returns the Auth service of a member. Every call runs as the user that its credentials authenticate. */
export function localAuth(member: Member): AuthClient {
  return new LocalAuth(member);
}

class LocalAuth implements AuthClient {
  readonly #member: Member;
  readonly #access: Access;

  constructor(member: Member) {
    this.#member = member;
    this.#access = new Access(member, { isOwn: false });
  }

  authEnable(options?: CallOptions): Promise<AuthEnableResponse> {
    return this.#change({ case: 'enable', enable: {} }, options);
  }

  authDisable(options?: CallOptions): Promise<AuthDisableResponse> {
    return this.#change({ case: 'disable', disable: {} }, options);
  }

  /** Requires no permissions. Source: etcd 3.7. */
  async authStatus(options?: CallOptions): Promise<AuthStatusResponse> {
    await this.#member.readBarrier(this.#begin(options));
    const { enabled, revision } = this.#member.machine.auth;
    return { header: this.#member.header(), enabled, authRevision: revision };
  }

  /**
   * Checks the password outside the log. The result is valid only if users and roles are unchanged when the token is
   * issued.
   */
  async authenticate(request: AuthenticateRequest, options?: CallOptions): Promise<AuthenticateResponse> {
    const member = this.#member;
    const deadline = this.#begin(options);
    for (let tries = 1; ; tries++) {
      await member.readBarrier(deadline);
      const { auth } = member.machine;
      if (!auth.enabled) throw new StoreError('AUTH_NOT_ENABLED');
      const { revision } = auth;
      const matches = await member.passwords.matches(auth.user(request.name), request.password);
      if (!matches) {
        member.authFailed(request.name);
        throw new StoreError('AUTH_FAILED');
      }
      try {
        return { header: member.header(), token: await member.tokens.issue(request.name, revision, deadline) };
      } catch (error) {
        const isStale = error instanceof StoreError && error.code === 'AUTH_OLD_REVISION';
        if (!isStale || tries >= TOKEN_LIMITS.maxTries) throw error;
      }
    }
  }

  /** Authorizes the caller before hashing, which is expensive. */
  async userAdd({ name, password, options: of }: AuthUserAddRequest, options?: CallOptions): Promise<Done> {
    const noPassword = of?.noPassword === true;
    if (!noPassword && name !== '') await this.#authorize(options, checkRoot);
    const passwordHash = noPassword || name === '' ? EMPTY_BYTES : await this.#member.passwords.hash(password);
    return this.#change({ case: 'userAdd', userAdd: { name, passwordHash, noPassword } }, options);
  }

  async userGet({ name }: AuthUserGetRequest, options?: CallOptions): Promise<AuthUserGetResponse> {
    const isOwn = ({ identity }: Rights): boolean => name !== '' && identity?.user === name;
    const auth = await this.#readAuth(options, (rights) => (isOwn(rights) ? undefined : checkRoot(rights)));
    const user = auth.user(name);
    if (user === undefined) throw new StoreError('AUTH_USER_NOT_FOUND');
    return { header: this.#member.header(), roles: user.roles };
  }

  async userList(options?: CallOptions): Promise<AuthUserListResponse> {
    const auth = await this.#readAuth(options, checkRoot);
    return { header: this.#member.header(), users: auth.userNames() };
  }

  userDelete(userDelete: AuthUserDeleteRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'userDelete', userDelete }, options);
  }

  /** Changes a password. An empty one disables password authentication for the user. */
  async userChangePassword({ name, password }: AuthUserChangePasswordRequest, options?: CallOptions): Promise<Done> {
    await this.#authorize(options, checkRoot);
    const passwordHash = password === '' ? EMPTY_BYTES : await this.#member.passwords.hash(password);
    return this.#change({ case: 'userChangePassword', userChangePassword: { name, passwordHash } }, options);
  }

  userGrantRole(userGrantRole: AuthUserGrantRoleRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'userGrantRole', userGrantRole }, options);
  }

  userRevokeRole(userRevokeRole: AuthUserRevokeRoleRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'userRevokeRole', userRevokeRole }, options);
  }

  roleAdd(roleAdd: AuthRoleAddRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'roleAdd', roleAdd }, options);
  }

  async roleGet({ role: name }: AuthRoleGetRequest, options?: CallOptions): Promise<AuthRoleGetResponse> {
    const isOwn = ({ auth, identity }: Rights): boolean =>
      auth.user(identity?.user ?? '')?.roles.includes(name) === true;
    const auth = await this.#readAuth(options, (rights) => (isOwn(rights) ? undefined : checkRoot(rights)));
    const role = auth.role(name);
    if (role === undefined) throw new StoreError('AUTH_ROLE_NOT_FOUND');
    return { header: this.#member.header(), perm: name === ROOT ? [EVERYTHING] : role.keyPermission };
  }

  async roleList(options?: CallOptions): Promise<AuthRoleListResponse> {
    const auth = await this.#readAuth(options, checkRoot);
    return { header: this.#member.header(), roles: auth.roleNames() };
  }

  roleDelete(roleDelete: AuthRoleDeleteRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'roleDelete', roleDelete }, options);
  }

  roleGrantPermission(roleGrantPermission: AuthRoleGrantPermissionRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'roleGrantPermission', roleGrantPermission }, options);
  }

  roleRevokePermission(roleRevokePermission: AuthRoleRevokePermissionRequest, options?: CallOptions): Promise<Done> {
    return this.#change({ case: 'roleRevokePermission', roleRevokePermission }, options);
  }

  /** Proposes a change on behalf of the caller. */
  async #change(change: NonNullable<AuthChange['change']>, options: CallOptions | undefined): Promise<Done> {
    this.#assertServing();
    await this.#access.propose({ case: 'auth', auth: { change } }, 'auth', options);
    return { header: this.#member.header() };
  }

  /** Returns the up-to-date users and roles if the caller passes `check`. */
  async #readAuth(options: CallOptions | undefined, check: RightsCheck): Promise<AuthStore> {
    await this.#member.readBarrier(this.#begin(options));
    await this.#authorize(options, check);
    return this.#member.machine.auth;
  }

  async #authorize(options: CallOptions | undefined, check: RightsCheck): Promise<void> {
    this.#assertServing();
    await this.#access.authorize(options, check);
  }

  #begin(options: CallOptions | undefined): Deadline {
    this.#assertServing();
    return this.#member.deadline(options);
  }

  #assertServing(): void {
    this.#member.assertServing();
    if (this.#member.isLearner) throw new StoreError('LEARNER_UNSUPPORTED');
  }
}

/** The implicit permission of the root role, which stores none. */
const EVERYTHING: Permission = { permType: PermissionType.READWRITE, key: '', rangeEnd: '\0' };

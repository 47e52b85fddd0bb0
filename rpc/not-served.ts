import { AuthService } from '../proto/gen/etcd.ts';
import { unimplemented } from './errors.ts';
import { type MethodHandler, refused } from './service.ts';

/** Returns handlers that fail with UNIMPLEMENTED for the Auth service, for a server that cannot manage users. */
export function servicesNotServed(): readonly MethodHandler[] {
  return Object.entries(AuthService).map(([name, method]) => refused(method, () => unimplemented(name)));
}
